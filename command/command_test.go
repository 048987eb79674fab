package command_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/command"
	"clusternode/internal/command/families"
	"clusternode/internal/testing/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m, families.All) }

// A program can add a command by appending a row to a family, and its handler can use the built-in families.
func TestProgramAddsACommand(t *testing.T) {
	before := command.HashSpecs
	t.Cleanup(func() { command.HashSpecs = before })
	command.HashSpecs = append(slices.Clip(before), &command.Spec{
		Name: "hreplace", Arity: 4, Flags: command.Write, Keys: []command.KeySpec{command.One(1, command.KeyOW)},
		Handler: func(c *command.Ctx) {
			if c.WriteHash(&c.Keys[0], c.Args[2:], true) {
				c.W.OK()
			}
		},
	})
	require.NotNil(t, command.NewTable(nil, command.Families()...).Lookup([]byte("hreplace")))

	n := commandtest.NewNode(t)
	n.Do("HSET", "h", "old", "1")
	require.Equal(t, "+OK\r\n", n.Raw("HREPLACE", "h", "new", "2"))
	require.Equal(t, "*1\r\n$3\r\nnew\r\n", n.Raw("HKEYS", "h"))
}

// A program's own row for SET needs read permission only with the option GET, like the built-in row.
func TestProgramReplacesSet(t *testing.T) {
	builtin := command.NewTable(nil, command.StringSpecs).Lookup([]byte("set"))
	own := command.NewTable(nil, []*command.Spec{{Name: "set", Arity: -3, Keys: builtin.Keys}}).Lookup([]byte("set"))
	want := []command.KeyPos{{Arg: 1, Flags: command.KeyOW | command.KeyUpdate}}
	require.Equal(t, want, own.AccessedKeys(commandtest.ByteArgs("SET", "k", "v"), nil))
}

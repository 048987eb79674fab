package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnsaved(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.conf")
	write := func(text string) { require.NoError(t, os.WriteFile(file, []byte(text), 0o600)) }
	write("maxmemory 1gb\n")
	c := New()
	_, err := c.Load([]string{file, "--timeout", "5"}, nil)
	require.NoError(t, err)
	change := func(name, value string) { require.NoError(t, c.Change([]Pair{{name, value}}, true)) }

	write("maxmemory 2gb\n")
	require.NoError(t, c.Set([]Pair{{"maxclients", "100"}}, true))
	change("hz", "20")
	change("hz", "10")
	require.Empty(t, c.Unsaved(), "an edit of the file, the node's own change and a change that was undone")

	change("maxmemory", "3gb")
	change("save", "10 1 20 2")
	require.Equal(t, []string{"maxmemory", "save"}, c.Unsaved())
	write("maxmemory 3gb\n")
	require.Equal(t, []string{"save"}, c.Unsaved())

	change("timeout", "6")
	require.NoError(t, c.Rewrite())
	write("save 30 3\n")
	require.Equal(t, []string{"timeout"}, c.Unsaved(), "the command line overrides the file")

	require.Empty(t, c.Override([]Pair{{"timeout", "7"}}, nil))
	require.Empty(t, c.Unsaved())
}

package debug

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

func TestDebugProtocolPush(t *testing.T) {
	n := commandtest.NewNode(t)
	n.W.Proto = 3
	require.Equal(t, "$40\r\nSome real reply following the push reply\r\n>2\r\n$16\r\nserver-cpu-usage\r\n:42\r\n", n.Raw("DEBUG", "PROTOCOL", "push"))
}

func TestDebugObject(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "text", "abc", "PX", "5")
	n.Do("SET", "num", "-129")
	n.Ctx.Now += 3000 // DEBUG looks at expired keys too
	require.Regexp(t, `^\+Value at:0x[0-9a-f]+ refcount:1 encoding:embstr serializedlength:4 lru:\d+ lru_seconds_idle:3$`, n.Do("DEBUG", "OBJECT", "text").String())
	require.Regexp(t, `^\+Value at:0x[0-9a-f]+ refcount:1 encoding:int serializedlength:3 lru:\d+ lru_seconds_idle:3$`, n.Do("DEBUG", "OBJECT", "num").String())
}

func TestDebugActiveExpire(t *testing.T) {
	n := commandtest.NewNode(t)
	node := n.Ctx.Env.Node.(*commandtest.FakeNode)
	n.Do("DEBUG", "SET-ACTIVE-EXPIRE", "1")
	require.True(t, node.ActiveExpire)
	n.Do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	require.False(t, node.ActiveExpire)
}

// The digest does not depend on the order in which keys were made.
func TestDigestHasNoOrder(t *testing.T) {
	a, b := commandtest.NewNode(t), commandtest.NewNode(t)
	for i := range 300 {
		a.Do("SET", string(rune('a'+i)), "v")
		b.Do("SET", string(rune('a'+299-i)), "v")
	}
	require.Equal(t, a.Do("DEBUG", "DIGEST"), b.Do("DEBUG", "DIGEST"))
	b.Do("SET", "a", "w")
	require.NotEqual(t, a.Do("DEBUG", "DIGEST"), b.Do("DEBUG", "DIGEST"))
}

func TestInnerSubcommandsAreHidden(t *testing.T) {
	n := commandtest.NewNode(t)
	debug := n.Ctx.Env.Table.Lookup([]byte("debug"))
	sleep, isSub := n.Ctx.Env.Table.Resolve(commandtest.ByteArgs("debug", "sleep", "0"))
	require.True(t, isSub)
	require.Equal(t, core.LockGate, sleep.Lock)
	require.Equal(t, debug.ID(), sleep.ID())
	require.Equal(t, "debug", sleep.FullName())
	require.True(t, sleep.Is(core.Protected) && sleep.Is(core.Admin))
	require.True(t, n.Do("COMMAND", "INFO", "debug|sleep").Elems[0].Null)
	require.Equal(t, "*[]", n.Do("COMMAND", "LIST", "FILTERBY", "PATTERN", "debug|*").String())
}

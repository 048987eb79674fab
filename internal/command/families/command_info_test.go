package families

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
)

// Plain COMMAND, INFO and DOCS without names list the same commands.
func TestCommandLists(t *testing.T) {
	for _, proto := range []int{2, 3} {
		n := commandtest.NewNode(t)
		n.W.Proto = proto
		all := n.Do("COMMAND")
		require.Equal(t, all, n.Do("COMMAND", "INFO"))
		count := len(all.Elems)
		require.Equal(t, int64(count), int64(len(n.Ctx.Env.Table.Commands())))
		require.Len(t, n.Do("COMMAND", "DOCS").Elems, 2*count)
		require.Len(t, n.Do("COMMAND", "LIST").Elems, n.Ctx.Env.Table.Len())
		require.Len(t, n.Do("COMMAND", "LIST", "FILTERBY", "PATTERN", "*").Elems, n.Ctx.Env.Table.Len())
	}
}

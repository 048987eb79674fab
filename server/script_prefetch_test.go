package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// prefetchScripts parses ahead, which must not change what the commands do.
func TestPipelinedScriptsRunOnceAndInOrder(t *testing.T) {
	t.Parallel()
	const body = `return redis.call('INCR','n')`
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		c, n := start().dial(), 0
		expect := func(replies int) {
			for range replies {
				n++
				require.Equal(t, fmt.Sprint(":", n), c.read())
			}
		}
		call := encode("EVAL", body, "1", "n")
		calls := strings.Repeat(call, maxBatch+1)
		for _, other := range []string{encode("EVAL", body, "0"), encode("INCR", "n"), `EVAL "` + body + `" 1 "\x6e"` + "\r\n", "\r\n" + call} {
			c.raw(calls + other + calls)
			expect(2*maxBatch + 3)
		}
		for cut := 1; cut < len(call); cut++ {
			c.raw(call + call[:cut])
			expect(1)
			c.raw(call[cut:])
			expect(1)
		}
		c.raw(call + "*1\r\n$x\r\n")
		expect(1)
		require.Contains(t, c.read(), "Protocol error")
	})
}

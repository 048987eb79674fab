package server

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// A key counts once however often it is watched, in one slot or in many, and also after SWAPDB.
func TestWatchOfManyKeys(t *testing.T) {
	n := startLoops(t, "1")
	c, other := n.dial(), n.dial()
	for _, prefix := range []string{"k", "{tag}"} {
		watch := []string{"WATCH"}
		for i := range 600 {
			watch = append(watch, prefix+strconv.Itoa(i%300))
		}
		for _, changed := range []bool{false, true} {
			other.do("FLUSHALL")
			other.do(watch...)
			c.do(watch...)
			other.do("SWAPDB", "0", "1")
			c.do(watch...)
			watched := 0
			(&collector{s: n.s}).onLoops(func(l *loop) { l.each(func(c *conn) { watched += len(c.watch.keys) }) })
			require.Equal(t, 2*300, watched)
			other.do("UNWATCH")
			if changed {
				other.do("SET", prefix+"299", "v")
			}
			c.do("MULTI")
			c.do("PING")
			require.Equal(t, changed, len(c.value("EXEC").Elems) == 0)
		}
	}
}

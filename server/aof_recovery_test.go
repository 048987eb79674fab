package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// After a failed fsync the AOF needs a new base. The writer must not spin meanwhile.
func TestAOFWriterSleepsDuringRecoveryRewrite(t *testing.T) {
	t.Parallel()
	withStallFS(t, "everysec", func(t *testing.T, n *testNode, fs *stallFS) {
		c, w := n.dial(), n.s.aof.current()
		for i := range 1000 {
			c.do("SET", fmt.Sprint(i), "v")
		}
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "rdb-key-save-delay", "50000"))
		fs.syncs.fails.Store(true)
		eventually(t, func() bool { return strings.Contains(c.do("SET", "k", "1"), "MISCONF") })
		fs.syncs.fails.Store(false)
		var sleep time.Duration
		eventually(t, func() (retryOverdue bool) {
			w.do(func() {
				retryOverdue = w.asked && w.a.failing.Load() && time.Since(w.triedAt) > aofRetry
				_, sleep = w.next()
			})
			return retryOverdue
		})
		require.Positive(t, sleep)
	})
}

package server

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// Interleaved transactions of one worker keep their own arguments, whether those fit the
// reused buffers or not.
func TestQueueBuffersAreNotShared(t *testing.T) {
	transports := []*memory{{limit: 1 << 30, keep: true}, {limit: 1 << 30, keep: true}}
	w, first := newConn(t, transports[0])
	conns := []*conn{first, new(conn)}
	w.s.initConn(conns[1], transports[1], &listener{Network: "unix"}, "test:1", "test:1")
	for _, size := range []int{0, 1, 300, 1020, 5000} {
		for _, pairs := range []int{1, 4, 5, 20} {
			var queued, replies [2]string
			for _, c := range conns {
				w.feed(c, []byte(encode("MULTI")))
			}
			for p := range pairs {
				for i, c := range conns {
					key, value := fmt.Sprint("k", i, p), strings.Repeat(string(rune('a'+i+p)), size)
					w.feed(c, []byte(encode("SET", key, value)+encode("GET", key)))
					queued[i] += "+QUEUED\r\n+QUEUED\r\n"
					replies[i] += fmt.Sprintf("+OK\r\n$%d\r\n%s\r\n", size, value)
				}
			}
			for i, c := range conns {
				w.feed(c, []byte(encode("EXEC")+encode("MULTI")+encode("SET", "other", "overwrites the buffer")+encode("EXEC")))
				want := fmt.Sprintf("+OK\r\n%s*%d\r\n%s+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n", queued[i], 2*pairs, replies[i])
				require.Equal(t, want, string(transports[i].sent))
				transports[i].sent = nil
			}
		}
	}
}

// Multi-key commands and transactions stay atomic, and prefetch only under their locks,
// while other clients create and free the same tables.
func TestMultiKeyCommandsAreAtomic(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		keys := make([]string, 40)
		for i := range keys {
			keys[i] = fmt.Sprint("key", i)
		}
		var clients sync.WaitGroup
		for id, used := range []int{3, 10, 24, 40} {
			c := n.dial()
			mset := []string{"MSET"}
			for _, k := range keys {
				mset = append(mset, k, fmt.Sprint(id))
			}
			clients.Go(func() {
				for range times(200, 50) {
					c.raw(encode(mset...) + encode(append([]string{"MGET"}, keys[:used]...)...) +
						encode("MULTI") + encode("GET", keys[0]) + encode("GET", keys[used-1]) + encode("EXEC") +
						encode(append([]string{"DEL"}, keys...)...))
					assert.Equal(t, "+OK", c.read())
					values := c.read()
					assert.Contains(t, []int{0, used}, strings.Count(values, fmt.Sprintf(`"%d"`, id)), values)
					assert.Equal(t, "+OK+QUEUED+QUEUED", c.read()+c.read()+c.read())
					values = c.read()
					assert.Contains(t, []int{0, 2}, strings.Count(values, fmt.Sprintf(`"%d"`, id)), values)
					assert.Contains(t, []string{":0", ":40"}, c.read())
				}
			})
		}
		clients.Wait()
	})
}

// A key that was resolved when its command was queued follows a queued SELECT, FLUSHALL and SWAPDB.
func TestQueuedKeysFollowTheDatabase(t *testing.T) {
	m := &memory{limit: 1 << 30, keep: true}
	w, c := newConn(t, m)
	w.feed(c, []byte(encode("MULTI")+encode("SET", "k", "0")+encode("SELECT", "1")+encode("GET", "k")+encode("SET", "k", "1")+encode("EXEC")))
	require.Equal(t, "+OK\r\n"+strings.Repeat("+QUEUED\r\n", 4)+"*4\r\n+OK\r\n+OK\r\n$-1\r\n+OK\r\n", string(m.sent))
	m.sent = nil
	w.feed(c, []byte(encode("MULTI")+encode("GET", "k")+encode("FLUSHALL")+encode("INCR", "k")+encode("EXEC")+encode("GET", "k")))
	require.Equal(t, "+OK\r\n"+strings.Repeat("+QUEUED\r\n", 3)+"*3\r\n$1\r\n1\r\n+OK\r\n:1\r\n$1\r\n1\r\n", string(m.sent))
	m.sent = nil
	w.feed(c, []byte(encode("MULTI")+encode("INCR", "k")+encode("SWAPDB", "0", "1")+encode("INCR", "k")+encode("EXEC")))
	require.Equal(t, "+OK\r\n"+strings.Repeat("+QUEUED\r\n", 3)+"*3\r\n:2\r\n+OK\r\n:1\r\n", string(m.sent))
}

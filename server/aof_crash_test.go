package server

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// promise is what a client was told: after so many operations of the disk its counter
// was at n.
type promise struct{ operations, n int }

// TestAOFAndCut: under appendfsync always, whatever a client got a reply for is there
// when the power went behind that; and transactions are whole.
func TestAOFAndCut(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	on := []string{"--appendonly", "yes", "--appendfsync", "always"}
	n, d := onDisk(t, on...)
	<-n.s.Loaded()
	const clients = 3
	var promises [clients][]promise
	var writers sync.WaitGroup
	for g := range clients {
		w := n.dial()
		writers.Go(func() {
			for i := range 30 {
				w.send("MULTI")
				w.send("INCR", fmt.Sprint("count", g))
				w.send("SET", fmt.Sprint("copy", g), fmt.Sprint(i+1))
				w.send("SETRANGE", fmt.Sprint("long", g), "2000", fmt.Sprint(i+1)) // zeros before it
				w.send("EXEC")
				for range 5 {
					w.read()
				}
				promises[g] = append(promises[g], promise{len(d.Log()), i + 1})
			}
		})
	}
	c := n.dial()
	for range 2 {
		require.Contains(t, c.do("BGREWRITEAOF"), "Background append only file rewriting")
		poll.Equal(t, "0", func() string { return n.info("persistence", "aof_rewrite_in_progress") })
	}
	writers.Wait()
	operations := len(d.Log())
	n.s.Close()

	for at := 0; at <= operations; at += 1 + operations/40 {
		story, left := d.Cut(at, uint64(at))
		again := n.againOn(t, left, story, on...)
		c := again.dial()
		for g := range clients {
			count := strings.Trim(c.do("GET", fmt.Sprint("count", g)), `$"`)
			require.Equal(t, count, strings.Trim(c.do("GET", fmt.Sprint("copy", g)), `$"`), story)
			got, _ := strconv.Atoi(count) // none yet
			for _, p := range promises[g] {
				if p.operations <= at {
					require.GreaterOrEqual(t, got, p.n, "after %d operations, with %s", at, story)
				}
			}
		}
		again.s.Close()
	}
}

// TestAOFFullDisk: a command of which only a part fitted is written on when there is
// room, and nothing comes between.
func TestAOFFullDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	on := []string{"--appendonly", "yes", "--aof-timestamp-enabled", "yes"}
	n, d := onDisk(t, on...)
	<-n.s.Loaded()
	c := n.dial()
	c.do("SET", "a", "1")
	d.SetCapacity(100_000)
	value := strings.Repeat("x", 500_000)
	require.Equal(t, "+OK", c.do("SET", "big", value))
	poll.Until(t, func() bool {
		return strings.HasPrefix(c.do("SET", "b", "1"), "-MISCONF Errors writing to the AOF file")
	})
	time.Sleep(time.Second) // the next time stamp
	d.Heal()
	poll.Equal(t, "+OK", func() string { return c.do("SET", "b", "1") })
	digest := c.do("DEBUG", "DIGEST")
	n.s.Close()
	story, left := d.Cut(len(d.Log()), 1)
	require.Equal(t, digest, n.againOn(t, left, story, on...).dial().do("DEBUG", "DIGEST"))
}

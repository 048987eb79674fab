//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestKillLosesNoAcknowledgedWrite kills a primary under load $KILLS times per case. Its
// replica or its AOF must have every write that a client got a reply for. $KILL_AFTER is
// the longest load in milliseconds; above 1000, kills also meet the everysec fsync.
func TestKillLosesNoAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	bin := binary(t, ours)
	for _, clients := range []int{1, 50} {
		for kill := range envNumber(t, "KILLS", 4) {
			loops := strconv.Itoa(1 + kill%2*3)
			ring := []string{"auto", "no"}[kill/2%2]
			t.Run(fmt.Sprintf("replica/clients=%d/%d", clients, kill), func(t *testing.T) {
				primary := start(t, bin, "--io-threads", loops, "--io-uring", ring)
				replica := start(t, bin, "--replicaof", "127.0.0.1", primary.port())
				replica.await("master_link_status", "up")
				primary.do("SET", "n", "0")
				replica.until("the stream flows", func() bool { return replica.text("GET", "n") == "0" })
				acked := incrementUntilKilled(t, primary, clients)
				replica.await("master_link_status", "down")
				replica.do("REPLICAOF", "NO", "ONE")
				require.GreaterOrEqual(t, replica.number("INCRBY", "n", "0"), acked)
			})
			t.Run(fmt.Sprintf("everysec/clients=%d/%d", clients, kill), func(t *testing.T) {
				n := startLogged(t, bin, "", "--appendfsync", "everysec", "--io-threads", loops, "--io-uring", ring)
				acked := incrementUntilKilled(t, n, clients)
				n.comesBack()
				require.GreaterOrEqual(t, n.number("INCRBY", "n", "0"), acked)
			})
		}
	}
}

// incrementUntilKilled returns the highest value of the counter n that a client has seen.
// The first client kills the server right after a reply, which is the worst moment.
func incrementUntilKilled(t *testing.T, n *node, clients int) (acked int64) {
	conns := make([]*testserver.Conn, clients)
	for i := range conns {
		conns[i] = n.conn()
	}
	end := time.Now().Add(rand.N(time.Duration(envNumber(t, "KILL_AFTER", 100)) * time.Millisecond))
	var mu sync.Mutex
	var writers sync.WaitGroup
	for i, c := range conns {
		writers.Go(func() {
			if i == 0 {
				defer n.Crash()
			}
			for more := true; more; more = i > 0 || time.Now().Before(end) {
				v, err := c.Do("INCR", "n")
				if err != nil {
					return
				}
				seen, _ := strconv.ParseInt(v.Str, 10, 64) // an error reply acknowledges nothing
				mu.Lock()
				acked = max(acked, seen)
				mu.Unlock()
			}
		})
	}
	writers.Wait()
	require.Positive(t, acked)
	return acked
}

package topology

import (
	"bufio"
	"net"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/redcon"

	"clusternode/internal/admin/client"
)

// A lost SYN or a busy machine delays a probe by a second or more, which is no reason to blame the firewall.
func TestSlowNodeIsReachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gaps, err := delayedCluster(t, 3, 4*time.Second, nil).clientGaps()
		require.NoError(t, err)
		require.Empty(t, gaps)
	})
}

func TestOnlyTheFirstGapIsAwaitedLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits []time.Duration
		gaps, err := delayedCluster(t, 3, time.Hour, func(d time.Duration) { waits = append(waits, d) }).clientGaps()
		require.NoError(t, err)
		require.Len(t, gaps, 6)
		require.Equal(t, []time.Duration{firstGapLimit, gapLimit, gapLimit, gapLimit, gapLimit, gapLimit}, waits)
	})
}

// delayedCluster has nodes that reply to MIGRATE as if their target answered after a delay. No real time passes.
func delayedCluster(t *testing.T, count int, delay time.Duration, waited func(time.Duration)) *View {
	v := &View{}
	for i := range count {
		ours, theirs := net.Pipe()
		t.Cleanup(func() { ours.Close() })
		go func() {
			for in := redcon.NewReader(theirs); ; {
				migrate, err := in.ReadCommand()
				if err != nil {
					return
				}
				ms, _ := strconv.Atoi(string(migrate.Args[5]))
				reply := "-ERR Target instance replied with error: BUSYKEY\r\n"
				if limit := time.Duration(ms) * time.Millisecond; limit < delay {
					reply = "-IOERR error or timeout reading to target instance\r\n"
					if waited != nil {
						waited(limit)
					}
				}
				_, _ = theirs.Write([]byte(reply))
			}
		}()
		n := &Node{Conn: &client.Conn{Socket: ours, In: bufio.NewReader(ours)}, migrateField: portField(false)}
		n.Addr = "127.0.0.1:" + strconv.Itoa(7000+i)
		v.Nodes = append(v.Nodes, n)
	}
	return v
}

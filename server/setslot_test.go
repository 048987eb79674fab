package server

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// TestSlotComesBackAtOnce: a slot goes to another node with its keys still here, and is to come back while they are deleted.
func TestSlotComesBackAtOnce(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		for _, n := range nodes { // a synchronous shard does not give up a slot that has keys
			require.Equal(t, "+OK", n.dial().do("CONFIG", "SET", "cluster-durability", "async"))
		}
		for _, n := range nodes {
			poll.Until(t, func() bool { return n.s.bus.node.View().Durability().Async() })
		}
		slot := slots.Of([]byte("k"))
		number, owner := strconv.Itoa(int(slot)), int(slot)*3/slots.Count
		from, to := nodes[owner], nodes[(owner+1)%3]
		a, b := from.dial(), to.dial()
		fromID, toID := from.s.bus.node.View().MyID(), to.s.bus.node.View().MyID()
		for range repeats(2, 5) {
			for i := range 20 {
				words := []string{"MSET"}
				for j := range 1000 {
					words = append(words, fmt.Sprintf("{k}%d", 1000*i+j), "v")
				}
				require.Equal(t, "+OK", a.do(words...))
			}
			require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", number, "IMPORTING", fromID))
			require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", number, "NODE", toID))
			poll.Until(t, func() bool { return strings.HasPrefix(a.do("GET", "k"), "-MOVED") })
			require.Equal(t, "+OK", a.do("CLUSTER", "SETSLOT", number, "IMPORTING", toID))
			require.Equal(t, ":0", a.do("CLUSTER", "COUNTKEYSINSLOT", number))
			require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", number, "MIGRATING", fromID))
			require.Equal(t, "+OK", a.do("CLUSTER", "SETSLOT", number, "NODE", fromID))
			require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", number, "NODE", fromID))
		}
	})
}

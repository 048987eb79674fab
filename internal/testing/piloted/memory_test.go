//go:build integration

package piloted

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// fillSlot writes values of 100 kB with a TTL.
func (n *node) fillSlot(slot slots.Slot, count int) {
	tag := 0
	for slots.Of([]byte(strconv.Itoa(tag))) != slot {
		tag++
	}
	for i := range count {
		n.route("SET", "{"+strconv.Itoa(tag)+"}"+strconv.Itoa(i), strings.Repeat("v", 100_000), "EX", "3600")
	}
}

func TestLargeSlotsStayApart(t *testing.T) {
	t.Parallel()
	g := newGroup(t, forMigrations+"--cluster-shards 2 --cluster-replicas 0 --maxmemory 40mb").add(3)
	settle(t, 2, g.nodes...)
	g.nodes[0].fillSlot(1, 170)
	g.nodes[0].fillSlot(8193, 170)
	g.nodes[0].tool("scale", "--shards", "3", "--timeout", "120000")
	var sizes []string
	for _, n := range g.nodes {
		sizes = append(sizes, n.do("DBSIZE").Str)
	}
	require.ElementsMatch(t, []string{"0", "170", "170"}, sizes)
}

// The first slots of two full shards are more than the new one can hold.
func TestFullCacheGrows(t *testing.T) {
	testrun.Tier3(t)
	for _, policy := range []string{"allkeys-lru", "volatile-lru"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			g := newGroup(t, forMigrations+"--cluster-shards 2 --cluster-replicas 0 --maxmemory 12mb --maxmemory-policy "+policy).add(3)
			settle(t, 2, g.nodes...)
			for i := range slots.Slot(10) {
				g.nodes[0].fillSlot(256*i, 13)
				g.nodes[0].fillSlot(8192+256*i, 13)
			}
			g.nodes[0].tool("scale", "--shards", "3", "--timeout", "120000")
			for _, n := range g.nodes {
				require.NotEqual(t, "0", n.info("evicted_keys"))
			}
		})
	}
}

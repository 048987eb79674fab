package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/migration/transfer"
)

// Keys tagged {b} are in slot 3300 of the first node; {c} is on the second.
func TestImportEvictsNothing(t *testing.T) {
	testrun.Tier2(t)
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		source, target := nodes[0], nodes[1]
		a, b := source.dial(), target.dial()
		fill := func(c *testClient, prefix string, keys, size int) {
			for i := range keys {
				require.Equal(t, "+OK", c.do("SET", fmt.Sprint(prefix, i), strings.Repeat("v", size), "EX", "10000"))
			}
		}
		leaveRoom := func(bytes int64, policy string) {
			require.Equal(t, "+OK", b.do("CONFIG", "SET", "maxmemory", fmt.Sprint(target.s.usedMemory()+bytes), "maxmemory-policy", policy))
		}
		settle := func() { poll.Until(t, func() bool { return target.s.slotMoves.Stats().Imports == 0 }) }
		migrate := func(slot string) *transfer.SlotMigration {
			require.Equal(t, "+OK", a.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.s.bus.node.View().MyID()))
			jobs := source.s.slotMoves.Migrations()
			job := jobs[len(jobs)-1]
			poll.Until(t, job.Over)
			settle()
			return job
		}
		fill(b, "{c}", 100, 10000)

		for _, c := range []struct {
			policy     string
			keys, size int
		}{{"allkeys-lru", 400, 10000}, {"volatile-ttl", 1, 6 << 20}, {"noeviction", 400, 10000}} {
			require.Equal(t, "+OK", a.do("FLUSHALL"))
			fill(a, "{b}", c.keys, c.size)
			leaveRoom(2<<20, c.policy)
			job := migrate("3300")
			require.Equal(t, ":100", b.do("DBSIZE"), c.policy)
			require.Equal(t, "failed", migrationState(job))
			require.Contains(t, migrationMessage(job), "maxmemory")
			require.Equal(t, fmt.Sprint(":", c.keys), a.do("DBSIZE"))
		}

		// A stalled import fits, until the target's own clients need the memory.
		leaveRoom(2<<20, "allkeys-lru")
		stalled := target.dial()
		require.Equal(t, "+OK", stalled.do("CLUSTER", "SYNCSLOTS", "ESTABLISH", source.s.bus.node.View().MyID(), "job", "3300", "3300"))
		fill(stalled, "{b}", 150, 10000)
		fill(b, "{c}more", 100, 10000)
		settle()
		require.Equal(t, ":200", b.do("DBSIZE"))
		require.Contains(t, stalled.do("CLUSTER", "SYNCSLOTS", "FINISH", "1"), "maxmemory")

		// Eviction resumes, and a full node still accepts empty slots.
		fill(b, "{c}full", 300, 10000)
		require.NotEqual(t, ":500", b.do("DBSIZE"))
		require.Equal(t, "success", migrationState(migrate("1")))

		leaveRoom(8<<20, "allkeys-lru")
		require.Equal(t, "success", migrationState(migrate("3300")))
		require.Equal(t, ":400", b.do("CLUSTER", "COUNTKEYSINSLOT", "3300"))
	})
}

func migrationState(m *transfer.SlotMigration) string {
	state, _ := m.Status()
	return state
}

func migrationMessage(m *transfer.SlotMigration) string {
	_, message := m.Status()
	return message
}

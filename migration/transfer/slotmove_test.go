package transfer

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// tagSlot is the slot of keys tagged {b}. The source owns it, and the slot of {f} too.
const tagSlot = 3300

// startPair starts a cluster of two primaries, with keys on the source.
func startPair(t *testing.T) (source, target *testNode) {
	source, target = startNode(t), startNode(t)
	for i, n := range []*testNode{source, target} {
		require.NoError(t, n.bus.Do(func(m *cluster.Machine, now time.Duration) error {
			half := slots.Range{First: slots.Slot(i * slots.Count / 2), Last: slots.Slot((i+1)*slots.Count/2 - 1)}
			if err := m.AddSlots(now, []slots.Range{half}); err != nil {
				return err
			}
			return m.SetConfigEpoch(now, uint64(i+1))
		}))
	}
	require.NoError(t, target.bus.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.Meet(now, "127.0.0.1", source.ln.Addr().(*net.TCPAddr).Port, source.bus.BusPort())
	}))
	for _, n := range []*testNode{source, target} {
		poll.Until(t, func() bool { v := n.bus.View(); return v.OK() && v.Table.Assigned() == slots.Count })
	}
	source.do("SET", "{b}old", "1")
	source.do("SET", "{f}old", "1")
	return source, target
}

// migrateSlot migrates tagSlot and returns the source's status once both sides are done.
func migrateSlot(t *testing.T, source, target *testNode) (state, message string) {
	require.Equal(t, "+OK", source.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", target.bus.View().MyID()))
	all := source.slots.Migrations()
	m := all[len(all)-1]
	poll.Until(t, m.Over)
	poll.Until(t, func() bool { return target.slots.Stats().Imports == 0 && source.holds.Load()+target.holds.Load() == 0 })
	return m.Status()
}

func TestSlotMigration(t *testing.T) {
	source, target := startPair(t)
	target.clientCommands.Store(2 * busyCommands) // its confirmations have a suffix
	target.once("SET", func() {                   // the snapshot has begun
		source.do("INCR", "{b}old")
		source.do("SET", "{b}new", "1")
		source.do("SET", "{f}new", "1")
		assert.Contains(t, source.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", target.bus.View().MyID()), "already migrating")
	})
	state, message := migrateSlot(t, source, target)
	require.Equal(t, moveDone, state, message)
	require.True(t, target.SlotTable().Mine(tagSlot))
	require.False(t, source.SlotTable().Mine(tagSlot))
	require.Equal(t, "*2 $1 2 $1 1", target.do("MGET", "{b}old", "{b}new"))
	require.Equal(t, ":0", target.do("EXISTS", "{f}old", "{f}new"))
	require.Regexp(t, "EXPORT .* 3300-3300 .* success", source.do("CLUSTER", "GETSLOTMIGRATIONS"))
	require.Regexp(t, "IMPORT .* 3300-3300 .* success", target.do("CLUSTER", "GETSLOTMIGRATIONS"))
}

func TestInterruptedSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	for _, c := range []struct {
		name, state, message string
		interrupt            func(source, target *testNode)
	}{
		{"cancel", moveCancelled, "by the user", func(source, _ *testNode) { source.do("CLUSTER", "CANCELSLOTMIGRATIONS") }},
		{"source flushed", moveFailed, "flushed", func(source, _ *testNode) { source.repl.Stream.Append(0, 0, words("FLUSHALL")) }},
		{"target flushed", moveFailed, "flushed", func(_, target *testNode) { target.slots.Flushed() }},
		{"target full", moveFailed, "maxmemory", func(_, target *testNode) { target.slots.AbortImportsForMemory() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			source, target := startPair(t)
			target.once("CLUSTER SYNCSLOTS ACK", func() {
				c.interrupt(source, target)
				if strings.HasPrefix(c.name, "target") { // after FINISH, the keys would stay until the next heartbeat
					poll.Until(t, func() bool { return target.slots.Stats().Imports == 0 })
				}
			})
			state, message := migrateSlot(t, source, target)
			require.Equal(t, c.state, state, message)
			require.Contains(t, message, c.message)
			require.True(t, source.SlotTable().Mine(tagSlot))
			require.Equal(t, ":1", source.do("EXISTS", "{b}old"))
			poll.Equal(t, ":0", func() string { return target.do("EXISTS", "{b}old") })
		})
	}
}

// lateTable is a node whose table is that of an earlier view.
type lateTable struct {
	*testNode
	table *slots.Table
}

func (n lateTable) SlotTable() *slots.Table { return n.table }

func TestAbortedImportFailsAlthoughTheTableStillHasItsClaim(t *testing.T) {
	source, target := startPair(t)
	m := &SlotMigration{failed: func(*SlotMigration, string) {}}
	m.slots.Add(tagSlot)
	(&Slots{host: lateTable{target, source.SlotTable()}}).awaitImport(m)
	require.Equal(t, moveFailed, m.state)
}

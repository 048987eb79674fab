package transfer

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// SlotMigration is a move as CLUSTER GETSLOTMIGRATIONS shows it, on either side.
type SlotMigration struct {
	// Constant.
	name           string
	source, target string // node ids
	out            bool   // the slots go away
	slots          slots.Set
	created        int64                              // unix seconds
	failed         func(m *SlotMigration, why string) // called under mu when it fails or is canceled

	imp   atomic.Pointer[Import] // of the target; nil: there is none
	heard atomic.Int64           // unix seconds, when the other side said something last

	mu      sync.Mutex
	state   string    // guarded by mu
	text    string    // guarded by mu: why it failed
	changed int64     // guarded by mu: unix seconds
	nc      net.Conn  // guarded by mu: the source's connection
	given   bool      // guarded by mu: nobody can end it any more but the machines
	times   moveTimes // guarded by mu
}

// States of a move that is over, as Valkey has them.
const (
	moveDone      = "success"
	moveFailed    = "failed"
	moveCancelled = "cancelled"
)

const cancelledByUser = "Cancelled by the user"

// enter notes a state. What is over stays so.
func (m *SlotMigration) enter(state, text string) (ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.overLocked() {
		return false
	}
	m.state, m.text, m.changed = state, text, time.Now().Unix()
	switch now := time.Now().UnixMilli(); {
	case m.overLocked():
		m.times.ended = now
		if state != moveDone {
			m.failed(m, text)
		}
	case state == "snapshotting":
		m.times.started = now
	case state == "failover-paused":
		m.times.paused = now
	}
	return true
}

func (m *SlotMigration) overLocked() bool {
	return m.state == moveDone || m.state == moveFailed || m.state == moveCancelled
}

// Over reports whether the migration has succeeded, failed or been canceled.
func (m *SlotMigration) Over() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.overLocked()
}

// Status returns the state and the message that CLUSTER GETSLOTMIGRATIONS shows.
func (m *SlotMigration) Status() (state, message string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state, m.text
}

// movesRemembered is how many moves that are over are remembered.
const movesRemembered = 1000

// moveNameLen is how many characters the name of a move has.
const moveNameLen = 40

// slotMoves are the moves of a node.
type slotMoves struct {
	mu      sync.Mutex
	list    []*SlotMigration // guarded by mu, the oldest first
	sending bool             // guarded by mu: a goroutine sends those that go away
}

// add takes moves in, unless a slot of them is moving already.
func (t *slotMoves) add(moves ...*SlotMigration) (problem string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.list {
		for _, m := range moves {
			for s := range m.slots.All() {
				if o.slots.Has(s) && !o.Over() {
					return "ERR I am already migrating slot " + slots.One(s).String() + "."
				}
			}
		}
	}
	t.keep(moves...)
	return ""
}

// keep appends moves to the list, and forgets the oldest that are over; the caller holds mu.
func (t *slotMoves) keep(moves ...*SlotMigration) {
	t.list = append(t.list, moves...)
	for i := 0; len(t.list) > movesRemembered && i < len(t.list); {
		if !t.list[i].Over() {
			i++
			continue
		}
		t.list = slices.Delete(t.list, i, i+1)
	}
}

func (t *slotMoves) all() []*SlotMigration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.list)
}

// MigrateSlots is CLUSTER MIGRATESLOTS: either all moves begin or none does.
func (s *Slots) MigrateSlots(x *core.Ctx) {
	groups, problem := clustercmd.ParseMigrateSlots(x.Args)
	if problem != "" {
		x.W.Error(problem)
		return
	}
	s.startMoves(x, groups, replstate.RandomID)
}

// startMoves is queueMoves with a reply. A node that has just joined needs a moment for its first in-sync set, so it
// waits for that, except during EXEC.
func (s *Slots) startMoves(x *core.Ctx, groups []clustercmd.SlotMove, name func() string) {
	for end := time.Now().Add(firstSetPatience); ; {
		_, err := s.queueMoves(groups, name)
		if err == nil {
			x.W.OK()
			return
		}
		mayWait := errors.Is(err, cluster.ErrTargetAsync) && x.Locker != keyspace.NoLock && time.Now().Before(end)
		if !mayWait || !netx.Sleep(s.stopping, takePoll) {
			x.W.Error(err.Error())
			return
		}
	}
}

const firstSetPatience = 2 * time.Second

// queueMoves queues a migration for each group.
func (s *Slots) queueMoves(groups []clustercmd.SlotMove, name func() string) ([]*SlotMigration, error) {
	times := moveTimes{created: time.Now().UnixMilli()}
	me, now := s.node.View().MyID(), time.Now().Unix()
	var moves []*SlotMigration
	err := s.node.Do(func(m *cluster.Machine, at time.Duration) error {
		for i := range groups {
			g := &groups[i]
			if err := m.CanGive(at, g.To, &g.Slots); err != nil {
				return err
			}
			moves = append(moves, &SlotMigration{name: name(), times: times, source: me, target: g.To, out: true, slots: g.Slots, created: now, changed: now, state: "connecting", failed: s.recordFailure})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	t := &s.slotMoves
	if problem := t.add(moves...); problem != "" {
		return nil, errors.New(problem)
	}
	t.mu.Lock()
	if !t.sending {
		t.sending = true
		s.tasks.Go(s.sendMoves)
	}
	t.mu.Unlock()
	return moves, nil
}

// GetSlotMigrations is CLUSTER GETSLOTMIGRATIONS, the newest first.
func (s *Slots) GetSlotMigrations(x *core.Ctx) {
	list := s.slotMoves.all()
	slices.Reverse(list)
	x.W.Array(len(list))
	for _, m := range list {
		operation := "IMPORT"
		if m.out {
			operation = "EXPORT"
		}
		m.mu.Lock()
		if m.state == "snapshotting" {
			m.text = s.snapshotText(m)
		}
		x.W.Map(11)
		for _, f := range [...]struct {
			name, text string
			number     int64
		}{
			{name: "name", text: m.name}, {name: "operation", text: operation}, {name: "slot_ranges", text: rangesText(&m.slots)},
			{name: "target_node", text: m.target}, {name: "source_node", text: m.source},
			{name: "create_time", number: m.created}, {name: "last_update_time", number: m.changed}, {name: "last_ack_time", number: m.heard.Load()},
			{name: "state", text: m.state}, {name: "message", text: m.text}, {name: "cow_size"},
		} {
			x.W.BulkString(f.name)
			if strings.HasSuffix(f.name, "_time") || strings.HasSuffix(f.name, "_size") {
				x.W.Int(f.number)
			} else {
				x.W.BulkString(f.text)
			}
		}
		m.mu.Unlock()
	}
}

// snapshotText says how much of a move's snapshot is sent.
func (s *Slots) snapshotText(m *SlotMigration) string {
	p, running := s.snaps.Progress()
	if !running || p.Form.Slots != &m.slots {
		return "Waiting for another snapshot to finish"
	}
	return strconv.FormatInt(p.Keys, 10) + " of " + strconv.FormatInt(p.Total, 10) + " keys sent"
}

// rangesText writes each range with both ends, "7-7" too.
func rangesText(set *slots.Set) string {
	var b []byte
	for r := range set.Ranges() {
		if len(b) > 0 {
			b = append(b, ' ')
		}
		b = slots.Range{First: r.First, Last: r.First}.Append(b)
		b = append(b, '-')
		b = slots.Range{First: r.Last, Last: r.Last}.Append(b)
	}
	return string(b)
}

// CancelSlotMigrations is CLUSTER CANCELSLOTMIGRATIONS, for those that go away.
func (s *Slots) CancelSlotMigrations(x *core.Ctx) {
	some := false
	for _, m := range s.slotMoves.all() {
		if m.out && !m.Over() {
			some = true
			m.cancel()
		}
	}
	if !some {
		x.W.Error("ERR No migrations ongoing")
		return
	}
	x.W.OK()
}

// cancel ends a move that goes away, if the slots have not been given yet.
func (m *SlotMigration) cancel() {
	m.mu.Lock()
	given, nc := m.given, m.nc
	m.mu.Unlock()
	if given {
		return
	}
	m.enter(moveCancelled, cancelledByUser)
	if nc != nil {
		nc.Close()
	}
}

package cluster

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"clusternode/slots"
)

// Nodes that disagree on cluster-pinned-from would look for the same key in different slots. A node's value
// therefore passes through the states below, and clients may use pinned databases only in the last one.

type pinningState uint8

const (
	pinningUnchecked pinningState = iota // the node has not loaded its data yet
	pinningChecked                       // its data fits the value, which is in nodes.conf
	pinningOpen                          // all members have had the value, and it can no longer change
)

// pinning is cluster-pinned-from with its state, in a record or in nodes.conf. It is zero if nothing is pinned.
type pinning struct {
	from  slots.Pinning
	state pinningState
}

func (p pinning) encode() []byte {
	if p.from == 0 {
		return nil
	}
	return append(binary.AppendUvarint(nil, uint64(p.from)), byte(p.state))
}

func (r *reader) pinning() pinning {
	p := pinning{slots.Pinning(r.uvarint(math.MaxInt32)), pinningState(r.uvarint(uint64(pinningOpen)))}
	r.bad = r.bad || p.from == 0
	return p
}

func (p pinning) appendConf(b []byte) []byte {
	switch {
	case p.from == 0:
		return b
	case p.state == pinningOpen:
		return fmt.Appendf(b, " %s %d:open", varPinned, p.from)
	}
	return fmt.Appendf(b, " %s %d:closed", varPinned, p.from)
}

func parseConfPinning(text string) (pinning, error) {
	number, word, _ := strings.Cut(text, ":")
	from, err := strconv.ParseUint(number, 10, 31)
	state, known := map[string]pinningState{"closed": pinningChecked, "open": pinningOpen}[word]
	if err != nil || from == 0 || !known {
		return pinning{}, fmt.Errorf("bad value %.100q", text)
	}
	return pinning{slots.Pinning(from), state}, nil
}

// CheckPinning returns an error if a node must not start with this configuration. saved is nil for a new node.
func (c *Config) CheckPinning(saved *Saved) error {
	if c.Pinning > 0 && int(c.Pinning) >= c.Databases {
		return fmt.Errorf("cluster-pinned-from %d pins no database: set cluster-databases to at least %d", c.Pinning, int64(c.Pinning)+1)
	}
	if saved == nil {
		return nil
	}
	if p := saved.pinning; p.state == pinningOpen && p.from != c.Pinning {
		return fmt.Errorf("cluster-pinned-from is %d, but nodes.conf records %d, and the value cannot change: restart the node with cluster-pinned-from %[2]d", c.Pinning, p.from)
	}
	for i := range saved.Nodes {
		for _, open := range []map[slots.Slot]string{saved.Nodes[i].Migrating, saved.Nodes[i].Importing} {
			for _, s := range sortedKeys(open) {
				if db, ok := c.Pinning.DatabaseIn(s, c.Databases); ok {
					return fmt.Errorf("database %d cannot be pinned while slot %d is migrating key by key: start the node with its previous configuration and finish the migration", db, s)
				}
			}
		}
	}
	return nil
}

// CheckPinnedData returns an error if loaded keys may have been written under another cluster-pinned-from.
// lastDB is the highest database that has keys.
func (m *Machine) CheckPinnedData(lastDB int) error {
	was, is := m.pinned.from, m.cfg.Pinning
	if was == is || !was.Pins(lastDB) && !is.Pins(lastDB) {
		return nil
	}
	return fmt.Errorf("cluster-pinned-from is %d, but database %d has keys that were written with the value %d. Only new databases can be pinned: restart the node with cluster-pinned-from %[3]d", is, lastDB, was)
}

// AcceptPinning records cluster-pinned-from. The node's data has passed CheckPinnedData, or it has none.
func (m *Machine) AcceptPinning(now time.Duration) {
	m.at(now)
	if m.pinned.from != m.cfg.Pinning {
		m.setPinning(pinningChecked)
	}
}

func (m *Machine) setPinning(state pinningState) {
	if m.pinned = (pinning{m.cfg.Pinning, state}); m.cfg.Pinning == 0 {
		m.pinned = pinning{}
	}
	m.self.rec.pinning = m.pinned
	m.dirty.record, m.dirty.view, m.dirty.tellAll = true, true, true
	m.save(true)
}

// announcedPinning is the value for this node's record.
func (m *Machine) announcedPinning() pinning {
	if m.pinned.from == m.cfg.Pinning {
		return m.pinned
	}
	return pinning{from: m.cfg.Pinning}
}

// openPinned opens the pinned databases if a member has done so, or if all members agree. In the second case all
// slots must be assigned, because a node that has not met the others yet agrees with itself.
func (m *Machine) openPinned() {
	own := m.self.rec.pinning
	if own.state != pinningChecked {
		return
	}
	agreed, opened := m.assigned == slots.Count, false
	for id, e := range m.members {
		if e.Forgotten {
			continue
		}
		n := m.nodes[id]
		same := n != nil && n.rec.pinning.from == own.from
		agreed = agreed && same && n.rec.pinning.state != pinningUnchecked
		opened = opened || same && n.rec.pinning.state == pinningOpen
	}
	if agreed || opened {
		m.setPinning(pinningOpen)
		m.logf(LogNotice, "All nodes have cluster-pinned-from %d: the pinned databases are open", own.from)
	}
}

// resetPinning is for a node that leaves its cluster without data. Its next cluster must agree again.
func (m *Machine) resetPinning() {
	if m.pinned.state == pinningOpen {
		m.setPinning(pinningChecked)
	}
}

// checkPinning returns an error if to is known to keep a database of from in other slots.
func (c *core) checkPinning(from, to *node) error {
	want := from.rec.pinning.from
	if !c.knowsDatabases(from) || !c.knowsDatabases(to) || to.rec.pinning.from.Among(from.rec.ExtraDatabases+1) == want {
		return nil
	}
	return Error(fmt.Sprintf("ERR Node %s has cluster-pinned-from %d, but node %s has %d. Restart them with the same value.", to.id, to.rec.pinning.from, from.id, want))
}

// checkUnpinned refuses the key-by-key migration of a pinned database, whose scripts and
// commands without keys need all keys on one node.
func (c *Config) checkUnpinned(s slots.Slot) error {
	if db, ok := c.Pinning.DatabaseIn(s, c.Databases); ok {
		return Error(fmt.Sprintf("ERR Slot %d holds pinned database %d and cannot migrate key by key. Use CLUSTER MIGRATESLOTS.", s, db))
	}
	return nil
}

// OtherPinning returns a member that has another cluster-pinned-from than this node, or "".
func (v *View) OtherPinning() (id string) {
	for i := range v.nodes {
		if n := &v.nodes[i]; i != v.self && !n.recalled && n.pinning != v.nodes[v.self].pinning {
			return n.id
		}
	}
	return ""
}

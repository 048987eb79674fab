package cluster

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The save counter reveals a directory that was restored from an old copy. It grows with each synced save of nodes.conf,
// and the node's record announces it. A record is sent only after the saves before it are synced, so after a crash or
// a full disk the file never has a lower counter than other nodes know. Of two records, the higher counter wins.
//
// After a start, the counter does not grow until the other nodes have accepted the new incarnation. Otherwise a node
// that restarts repeatedly, or runs in isolation, could pass the value that reveals it.

// directoryRecord is the part of a record that says whether the node's files can be trusted.
type directoryRecord struct {
	saves    uint64 // the save counter; 0: unknown, as in the records of older releases
	rollback rollbackState
	refuses  bool // this replica keeps its data against its primary, see resync.go
}

// directoryState is what a node knows about its own directory, besides its record.
type directoryState struct {
	saves      uint64
	verified   bool          // the cluster has accepted this incarnation, so the counter grows
	announceAt time.Duration // when a record is written only for the counter; 0: that is not planned
	progressAt time.Duration // when the recovery from a rollback last had a prospect of success
	ordered    bool          // CLUSTER REPLICATE has chosen the current incarnation of the primary
	oldKeys    bool          // keys of an old directory are waiting for their deletion
	duplicate  bool          // see SetDuplicate
	loadedEnd  int64         // one more than the offset of the data that this incarnation loaded; 0: unknown, or it is verified
	probeAt    time.Duration // see tickDiskProbe
}

// firstCount is the lowest counter of a verified incarnation. Its upper half is the boot counter, which all releases
// maintain. A file without a save counter, as after a downgrade, can therefore be compared too.
func firstCount(boot uint64) uint64 { return min(boot, maxCount>>33) << 32 }

// supersedes reports whether r replaces another record of the same node.
func (r *Record) supersedes(o *Record) bool {
	if a, b := r.directory.saves, o.directory.saves; a != b && a != 0 && b != 0 {
		return a > b
	}
	return o.Version.Less(r.Version)
}

// verified is Machine.Verified for the incarnation that wrote the record.
func (r *Record) verified() bool { return r.directory.saves >= firstCount(r.Version.Boot.Counter) }

// nextCount is the counter that the next Save will hold.
func (m *Machine) nextCount() uint64 {
	d := &m.files.directory
	if m.dirty.sync && d.verified {
		return min(d.saves+1, maxCount)
	}
	return d.saves
}

// Verified reports whether the cluster has accepted this process as the current incarnation of its node.
func (m *Machine) Verified() bool { return m.files.directory.verified }

// SetDuplicate says whether other nodes refuse this process, because another one runs with its node ID.
func (m *Machine) SetDuplicate(refused bool) {
	m.files.directory.duplicate, m.dirty.state = refused, true
}

// whyDistrusted says why this primary must not serve even if it is the only voter, or returns "".
func (m *Machine) whyDistrusted() string {
	switch {
	case !m.self.owner():
	case m.files.directory.duplicate && m.soleVoter():
		return "another running process has this node's ID"
	case m.refused(m.self):
		return "a replica has data that this node has lost: promote that replica, or remove it with CLUSTER FORGET"
	}
	return ""
}

func (m *Machine) setVerified() {
	d := &m.files.directory
	d.verified, d.saves = true, max(d.saves, firstCount(m.own.boot.Counter))
	d.loadedEnd = 0
	m.dirty.record = true
	m.save(true)
}

// knowsIncarnation reports whether a node has accepted a record of this incarnation.
func (m *Machine) knowsIncarnation(n *node) bool { return n == m.self || n.knowsBoot == m.own.boot }

// acceptedByCluster reports whether a majority of the voters has accepted this incarnation, and every other member
// has too or is silent. An old nodes.conf may list this node as the only voter, so its own opinion is never enough.
func (m *Machine) acceptedByCluster() bool {
	undecided := slices.ContainsFunc(m.order, func(n *node) bool { return !m.knowsIncarnation(n) && !m.silent(n) })
	seconded := slices.ContainsFunc(m.order, func(n *node) bool { return n != m.self && m.knowsIncarnation(n) })
	return seconded && !undecided && (m.noVoters() || m.quorate(m.knowsIncarnation, nil))
}

// tickSaveCounter verifies a new incarnation, and announces the counter of a voter, whose votes do not change its
// record. The delay keeps that out of a failover, and limits the gossip in a large cluster.
func (m *Machine) tickSaveCounter() {
	switch d := &m.files.directory; {
	case m.saving.failing || m.self.rolledBack():
	case !d.verified:
		if m.acceptedByCluster() {
			m.setVerified()
		}
	case d.saves == m.self.rec.directory.saves || !m.votes(m.self):
		d.announceAt = 0
	case d.announceAt == 0:
		d.announceAt = m.now + time.Second*time.Duration(1+len(m.order)/urgentNodes)
	case m.now >= d.announceAt:
		d.announceAt, m.dirty.record = 0, true
	}
}

// showOwnRecord sends a restarted node the record of its previous incarnation. On a new link this precedes every request, so a
// node that was rolled back learns that before it can vote. Its old nodes.conf may not list the sender.
func (m *Machine) showOwnRecord(n *node) {
	if n.rec.directory.saves == 0 || m.ends[n.id].boot == n.rec.Version.Boot {
		return
	}
	raw := n.raw
	if raw == nil {
		raw = n.recalledRecord()
	}
	m.send(n.id, kindDelta, appendRecord(m.appendNode([]byte{byte(kindDelta), deltaFormat}, m.self.id), raw))
}

// encode returns the value of tagDirectory, or nil if there is nothing to announce:
//
//	save counter uvarint | rollback state 1 | refuses 1
func (d directoryRecord) encode() []byte {
	if d == (directoryRecord{}) {
		return nil
	}
	b := append(binary.AppendUvarint(nil, d.saves), byte(d.rollback), 0)
	if d.refuses {
		b[len(b)-1] = 1
	}
	return b
}

func (r *reader) directoryRecord() directoryRecord {
	return directoryRecord{r.uvarint(maxCount), rollbackState(r.byte()), r.byte() != 0}
}

func (m *Machine) appendConfDirectories(b []byte) []byte {
	sep := " " + varSaves + " "
	for _, n := range m.order {
		d := n.rec.directory
		if n == m.self {
			d.saves = m.files.directory.saves
		}
		if d.saves != 0 {
			b = append(append(b, sep...), n.id...)
			b = strconv.AppendUint(append(b, ':'), d.saves, 10)
			b = strconv.AppendUint(append(b, ':'), uint64(d.rollback), 10)
			b = strconv.AppendBool(append(b, ':'), d.refuses)
			sep = ","
		}
	}
	return b
}

// parseDirectories reads the value of node-saves.
func (s *Saved) parseDirectories(text string) error {
	s.directories = map[string]directoryRecord{}
	for item := range strings.SplitSeq(text, ",") {
		f := strings.Split(item, ":")
		if len(f) != 4 || !ValidID(f[0]) || len(s.directories) >= maxMembers {
			return fmt.Errorf("bad entry %.100q", item)
		}
		saves, savesErr := strconv.ParseUint(f[1], 10, 62)
		state, stateErr := strconv.ParseUint(f[2], 10, 8)
		refuses, err := strconv.ParseBool(f[3])
		if savesErr != nil || stateErr != nil || err != nil {
			return fmt.Errorf("bad entry %.100q", item)
		}
		s.directories[f[0]] = directoryRecord{saves, rollbackState(state), refuses}
	}
	return nil
}

// restoreDirectory takes the counter from the file. If it has none, it gets the highest that its incarnation can have had.
func (m *Machine) restoreDirectory(s *Saved) {
	m.files.directory = directoryState{saves: m.self.rec.directory.saves, progressAt: m.now}
	if m.files.directory.saves == 0 {
		m.files.directory.saves = firstCount(s.Boot+1) - 1
	}
}

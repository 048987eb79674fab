package cluster

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

// SETSLOT NODE, BUMPEPOCH, ADDSLOTS and epoch collisions raise a configEpoch
// without a vote. An isolated primary could thus pass the epoch of the replica
// elected in its place, and take all its slots back with stale data. A lease
// check would not help, because the lease outlasts the start of a partition.
//
// So such an epoch is provisional until a majority of the voters has accepted
// it, and a promoted replica announces which primary it replaced. Every node
// ranks that primary's provisional epoch below the epoch of the failover.

// epochFence is the part of a record that this rule needs.
type epochFence struct {
	provisional uint64 // configEpochs from this one up are provisional; 0: none is
	replaced    string // the primary that this node replaced last, or ""
	replacedAt  uint64 // the epoch of that failover
}

// pendingEpoch is a provisional configEpoch and the sequence number of a record that has it.
type pendingEpoch struct{ epoch, seq uint64 }

// fenced reports whether the node was replaced before its configEpoch was accepted.
func (n *node) fenced() bool {
	return n.rec.fence.provisional != 0 && n.rec.fence.provisional <= n.replacedAt
}

// claimEpoch is the epoch by which the node's claims are ranked.
func (n *node) claimEpoch() uint64 {
	if n.fenced() {
		return min(n.epoch(), n.replacedAt-1)
	}
	return n.epoch()
}

// acceptedEpoch is the node's configEpoch without provisional increases.
func (n *node) acceptedEpoch() uint64 {
	if from := n.rec.fence.provisional; from != 0 {
		return min(n.epoch(), from-1)
	}
	return n.epoch()
}

// findReplaced derives node.replacedAt from the current records.
func (m *Machine) findReplaced() {
	for _, n := range m.order {
		n.replacedAt = 0
	}
	for _, n := range m.order {
		if f := &n.rec.fence; f.replacedAt <= n.epoch() {
			if p := m.nodes[f.replaced]; p != nil {
				p.replacedAt = max(p.replacedAt, f.replacedAt)
			}
		}
	}
	m.sync.fenceOlderTerms()
}

// setProvisionalEpoch gives this node a configEpoch that nobody has voted for.
func (m *Machine) setProvisionalEpoch(epoch uint64) {
	from, pending := m.self.rec.fence.provisional, m.epochs.pending
	if from == 0 && m.self.owner() {
		// A failover that this node has already applied does not count against it.
		from = min(max(m.self.epoch(), m.self.replacedAt)+1, maxEpoch)
		pending = pendingEpoch{epoch, m.own.seq + 1}
	}
	m.setConfigEpoch(epoch)
	m.self.rec.fence.provisional, m.epochs.pending = from, pending
}

// confirmEpoch announces how far a majority has accepted this node's configEpoch.
func (m *Machine) confirmEpoch() {
	f, p := &m.self.rec.fence, m.epochs.pending
	if f.provisional == 0 || m.self.owner() && !m.majority(func(n *node) bool { return n.knows >= p.seq }) {
		return
	}
	if m.self.owner() && p.epoch < m.self.epoch() { // it was raised again, perhaps since the last record
		f.provisional, m.epochs.pending = max(f.provisional, p.epoch+1), pendingEpoch{m.self.epoch(), m.own.seq + 1}
	} else {
		f.provisional = 0
	}
	m.dirty.record, m.dirty.claims = true, true
}

// majority reports whether this node has a lease and forms a majority with the voters that agree.
func (m *Machine) majority(agrees func(*node) bool) bool {
	return m.leased() && m.quorate(func(n *node) bool { return n == m.self || agrees(n) }, m.displaced())
}

// encode returns the value of tagFence, or nil if there is nothing to announce.
func (f epochFence) encode() []byte {
	if f == (epochFence{}) {
		return nil
	}
	return binary.AppendUvarint(appendID(binary.AppendUvarint(nil, f.provisional), f.replaced), f.replacedAt)
}

func (r *reader) fence() epochFence {
	return epochFence{r.uvarint(maxEpoch), r.optionalID(), r.uvarint(maxEpoch)}
}

func appendConfFences(b []byte, nodes []*node) []byte {
	sep := " " + varFences + " "
	for _, n := range nodes {
		if f := n.rec.fence; f != (epochFence{}) {
			b = fmt.Appendf(b, "%s%s:%d:%s:%d", sep, n.id, f.provisional, f.replaced, f.replacedAt)
			sep = ","
		}
	}
	return b
}

// parseFences reads the value of node-fences.
func (s *Saved) parseFences(text string) (err error) {
	s.fences = map[string]epochFence{}
	for item := range strings.SplitSeq(text, ",") {
		f := strings.Split(item, ":")
		if len(f) != 4 || !ValidID(f[0]) || f[2] != "" && !ValidID(f[2]) || len(s.fences) >= maxMembers {
			return fmt.Errorf("bad entry %.100q", item)
		}
		fence := epochFence{replaced: f[2]}
		if fence.provisional, err = strconv.ParseUint(f[1], 10, 62); err != nil {
			return err
		}
		if fence.replacedAt, err = strconv.ParseUint(f[3], 10, 62); err != nil {
			return err
		}
		s.fences[f[0]] = fence
	}
	return nil
}

package cluster

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"clusternode/slots"
)

// openVote is a vote for a replica of which this node does not know how the election ended:
// the replica may be the primary already. See lease.go for what follows from that.
type openVote struct {
	place string        // the primary whose place it is
	by    string        // who wants it: a replica, or that primary itself
	epoch uint64        // of the election
	at    time.Duration // when this node voted, or heard of another node's vote
	slots *slots.Set    // that go with the place; nil: that is not known
}

// maxOpenVotes bounds the open votes that a node has or tells. So many fit into one message.
const maxOpenVotes = 1000

// noteVote keeps an open vote. Who stands for a place again has not got it before.
func (m *Machine) noteVote(v openVote) {
	for i := range m.ballots.open {
		if o := &m.ballots.open[i]; o.place == v.place && o.by == v.by {
			if o.epoch <= v.epoch {
				*o = v
			}
			return
		}
	}
	if len(m.ballots.open) < maxOpenVotes { // a voter that has so many gives no more
		m.ballots.open = append(m.ballots.open, v)
	}
}

// inheritVote makes another voter's open vote this node's own, unless its candidate is known to have won.
func (m *Machine) inheritVote(o openVote) {
	if by := m.nodes[o.by]; by == nil || !by.primary() || by.epoch() < o.epoch {
		o.at = m.now
		m.noteVote(o)
	}
}

// succeedInVotes is placesTaken for this node's own promotion. Only a fixed voter can have voted in a later epoch.
func (m *Machine) succeedInVotes(p *node, epoch uint64) {
	for i := range m.ballots.open {
		if o := &m.ballots.open[i]; o.place == p.id && o.epoch > epoch && m.doc.exists() {
			o.place = m.self.id
		}
	}
	m.endVotes(func(o *openVote) bool { return o.place == p.id })
}

// contested reports whether a primary may have lost its place by a vote that this node knows of.
func (m *Machine) contested(id string) bool {
	return slices.ContainsFunc(m.ballots.open, func(o openVote) bool { return o.place == id })
}

// contestedVoters are the ids of the voters that may have lost their places.
func (m *Machine) contestedVoters() (ids []string) {
	for i := range m.ballots.open {
		id := m.ballots.open[i].place
		if n := m.nodes[id]; n != nil && n.owner() && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// endVotes forgets open votes whose end is known.
func (m *Machine) endVotes(ended func(*openVote) bool) {
	before := len(m.ballots.open)
	m.ballots.open = slices.DeleteFunc(m.ballots.open, func(o openVote) bool { return ended(&o) })
	if len(m.ballots.open) != before {
		m.dirty.state = true
		m.save(false)
	}
}

// hasOpenVote reports whether the node may have been elected by a vote that this node knows of.
func (m *Machine) hasOpenVote(n *node) bool {
	return slices.ContainsFunc(m.ballots.open, func(o openVote) bool { return o.by == n.id })
}

// lastWon is the epoch of the last election that this node has won, or may win. A configEpoch that it got otherwise is as good:
// others wait longer for news.
func (m *Machine) lastWon() uint64 {
	if m.counting() {
		return max(m.self.epoch(), m.election.epoch)
	}
	return m.self.epoch()
}

// electionsOver takes a node's word that it has won no election later than the last one, and
// will not win one that it stood for when a heartbeat was sent.
func (m *Machine) electionsOver(n *node, last uint64, sent time.Duration) {
	m.endVotes(func(o *openVote) bool { return o.by == n.id && o.at <= sent && o.epoch > last })
}

// placesTaken is called when another node's record is new. A primary that was a replica has
// the place of the one that it followed; of later votes for that place it is the one concerned.
func (m *Machine) placesTaken(n *node, old *Record) {
	if len(m.ballots.open) == 0 || !n.primary() || n.rec.Claims.Empty() {
		return
	}
	var places []string
	if old.Primary != "" {
		places = append(places, old.Primary)
	}
	for i := range m.ballots.open {
		if o := &m.ballots.open[i]; o.by == n.id && o.epoch <= n.epoch() {
			places = append(places, o.place)
		}
	}
	m.endVotes(func(o *openVote) bool { return o.epoch <= n.epoch() && slices.Contains(places, o.place) })
	for i := range m.ballots.open {
		if o := &m.ballots.open[i]; slices.Contains(places, o.place) {
			o.place = n.id
		}
	}
}

// tickVotes ends votes about a primary that has its place by a later election, once who was
// voted for can serve by them no more, and those for nodes that are forgotten.
func (m *Machine) tickVotes() {
	if len(m.ballots.open) == 0 {
		return
	}
	m.endVotes(func(o *openVote) bool {
		if e, known := m.members[o.by]; known && e.Forgotten {
			return true
		}
		p, by := m.nodes[o.place], m.nodes[o.by]
		return p != nil && p.primary() && p.acceptedEpoch() > o.epoch && (by == nil || m.now >= m.leaseGiven(by.toldClear))
	})
}

func (o openVote) String() string {
	return fmt.Sprintf("%.6s for %.6s in epoch %d", o.by, o.place, o.epoch)
}

const openVoteBytes = 2*idBytes + 8

func (o *openVote) append(b []byte) []byte {
	return binary.BigEndian.AppendUint64(appendID(appendID(b, o.place), o.by), o.epoch)
}

// openVotes reads open votes up to the end of a message.
func (r *reader) openVotes() []openVote {
	if len(r.b)%openVoteBytes != 0 || len(r.b)/openVoteBytes > maxOpenVotes {
		r.bad = true
		return nil
	}
	votes := make([]openVote, 0, len(r.b)/openVoteBytes)
	for len(r.b) > 0 && !r.bad {
		o := openVote{place: r.id(), by: r.id(), epoch: r.u64()}
		r.bad = r.bad || o.epoch > maxEpoch
		votes = append(votes, o)
	}
	return votes
}

// promised reports whether this node has voted for a replica that wants slots which the node n
// has claimed provisionally, and may have been elected.
func (m *Machine) promised(n *node) bool {
	if n.rec.TrialOf == "" {
		return false
	}
	for i := range m.ballots.open {
		o := &m.ballots.open[i]
		if o.by == n.id {
			continue
		}
		if o.slots == nil {
			return true
		}
		for s := range n.rec.Incoming.All() {
			if o.slots.Has(s) && n.claims(s) {
				return true
			}
		}
	}
	return false
}

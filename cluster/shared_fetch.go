package cluster

import (
	"slices"
	"time"

	"clusternode/internal/sharedstate"
)

// A node asks for one piece at a time, so a heartbeat never waits behind more than a few pieces. The sender keeps no
// state: it derives each piece from the two states, and the receiver checks the result against the sum.

const (
	sharedPiece = 32 << 10
	// pieceTimeout is how long a node has to answer before the next one is asked.
	pieceTimeout = 300 * time.Millisecond
	// missingPause follows an answer that a node lacks the state.
	missingPause = 10 * time.Millisecond
)

// fetchPurpose names one of the transfers that can run at once.
type fetchPurpose int

const (
	forDocument fetchPurpose = iota
	forRaft
	forSurvey
	fetchPurposes
)

// fetch is the transfer of one state.
type fetch struct {
	sum     sharedstate.Sum // the zero value: there is no transfer
	version uint64
	own     *sharedstate.State // offered as the base
	base    *sharedstate.State // of the patch that is arriving
	decoder sharedstate.Decoder

	source     string
	attempts   int
	again      time.Duration // when the next node is asked
	progressAt time.Duration // when it began or a piece arrived
}

// obtain returns a state if this node has it, and otherwise fetches it, from the holder first.
func (m *Machine) obtain(purpose fetchPurpose, sum sharedstate.Sum, version uint64, holder string) (*sharedstate.State, bool) {
	s := &m.sharing
	f := &s.fetches[purpose]
	if state, ok := s.store.find(sum); ok {
		*f = fetch{}
		return state, true
	}
	// A transfer of an earlier committed state goes on, or frequent changes would keep a large one from ever arriving.
	if f.sum != sum && (purpose != forDocument || f.decoder.Offset() == 0 || f.attempts > 0) {
		*f = fetch{sum: sum, version: version, own: s.store.current.State, progressAt: m.now}
	}
	if m.now >= f.again && !s.openBus {
		if f.source != "" {
			f.attempts++
		}
		if f.source = holder; holder == "" || f.attempts%2 == 1 {
			f.source = m.nextSource(f.attempts)
		}
		m.askPiece(f)
	}
	return nil, false
}

// nextSource returns the connected nodes in turn, or "". It begins with the voters, most of which have a committed
// state, at a place that spreads the load.
func (m *Machine) nextSource(attempt int) string {
	var voters, others []string
	for _, n := range m.order {
		switch {
		case n == m.self || !m.connected(n):
		case m.doc.votes(n.id):
			voters = append(voters, n.id)
		default:
			others = append(others, n.id)
		}
	}
	first := int(hash64([]byte(m.self.id)) % uint64(max(len(voters), 1)))
	if all := slices.Concat(voters[first:], voters[:first], others); len(all) > 0 {
		return all[attempt%len(all)]
	}
	return ""
}

func (m *Machine) askPiece(f *fetch) {
	n := m.nodes[f.source]
	if f.again = m.now + pieceTimeout; n == nil || !n.link {
		f.again = m.now + missingPause
		return
	}
	o := sharedMessage{step: sharedWant, sum: f.sum, base: f.own.Sum(), offset: uint64(f.decoder.Offset())}
	if o.offset > 0 {
		o.base = f.base.Sum()
	}
	m.tellShared(n, o)
}

// givePiece sends a piece of the patch from the other node's base, or else the start of the whole state.
func (m *Machine) givePiece(to *node, want *sharedMessage) {
	s := &m.sharing
	state, ok := s.store.find(want.sum)
	if !ok || s.openBus {
		m.tellShared(to, sharedMessage{step: sharedMissing, sum: want.sum})
		return
	}
	base, ok := s.store.find(want.base)
	if !ok {
		want.offset = 0
	}
	patch := sharedstate.NewPatch(base, state)
	m.tellShared(to, sharedMessage{
		step: sharedGive, sum: want.sum, base: base.Sum(), offset: want.offset, size: uint64(patch.Size()),
		piece: patch.Append(nil, int(want.offset), sharedPiece),
	})
}

// takePiece takes an answer of the node that a transfer has asked.
func (m *Machine) takePiece(from *node, o *sharedMessage) {
	s := &m.sharing
	for purpose := range s.fetches {
		f := &s.fetches[purpose]
		switch {
		case f.sum != o.sum || f.source != from.id || s.openBus:
		case o.step == sharedMissing:
			f.again = min(f.again, m.now+missingPause*time.Duration(min(1+f.attempts, 30)))
		case !f.expects(o):
		case f.decoder.Add(o.piece) != nil || len(o.piece) == 0:
			f.decoder = sharedstate.Decoder{}
		case uint64(f.decoder.Offset()) < o.size:
			f.progressAt, f.attempts = m.now, 0
			m.askPiece(f)
		default:
			m.finishFetch(fetchPurpose(purpose))
		}
	}
}

// expects reports whether a piece is the next one. The first piece of a patch from another base restarts the transfer.
func (f *fetch) expects(o *sharedMessage) bool {
	if o.offset == 0 && (f.decoder.Offset() == 0 || o.base != f.base.Sum()) {
		if f.decoder, f.base = (sharedstate.Decoder{}), nil; o.base == f.own.Sum() {
			f.base = f.own
		}
	}
	return o.base == f.base.Sum() && o.offset == uint64(f.decoder.Offset())
}

func (m *Machine) finishFetch(purpose fetchPurpose) {
	s := &m.sharing
	f := &s.fetches[purpose]
	state, err := f.decoder.Apply(f.base, f.sum)
	if err != nil {
		m.logf(LogWarning, "Discarding what node %s has sent: %v", m.describe(f.source), err)
		f.decoder = sharedstate.Decoder{}
		return
	}
	if m.remember(state); purpose == forDocument && f.version > s.store.current.Version && f.version <= m.sharedRef().version {
		m.setCurrent(state, f.version)
	}
	*f = fetch{}
}

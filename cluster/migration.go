package cluster

import (
	"encoding/binary"
	"time"

	"clusternode/slots"
)

// Slots can move from one primary, the source, to another, the target, in one step. Their keys
// and every change of them are sent by the server. When the target has everything and writes
// to the slots wait, they change hands here:
//
//	source                                 target                               voters
//	  | Offer                               |                                    |
//	  |          <------- want -----------  | Take                               |
//	  | notes the gift on its disk          |                                    |
//	  |          ------- given ---------->  | claims the slots on trial          |
//	  |                                     |  ---- record, heartbeat -------->  |
//	  |                                     |  <------------- clear -----------  |
//	  |                                     | a majority knows: serves them      |
//	  |          <- record, no trial -----  |                                    |
//	  | deletes the keys                    |                                    |
//
// Between "given" and the end of the trial nobody serves the slots: some milliseconds.
//
// Whose they are in the end a majority of the voters decides, so that it is the same for
// all who may come later, replicas that are elected included:
//
//   - A voter that knows of the trial votes for no replica of the source that claims the
//     slots. One that has voted for such a replica does not answer the target with "clear"
//     before that election is over (promised). So one of the two cannot win.
//   - The target gives up if no majority has answered half a node timeout after it asked for
//     the gift, or when it starts again. It does so for good.
//   - The configEpoch that comes with the slots is the target's at the end of the trial only, and
//     who has answered it with "clear" votes for later ones: a replica that is elected in the
//     target's place has the greater one, whether the trial succeeds or not.
//   - The source keeps the keys. If it has not heard after that time whose the slots are, it
//     asks the voters. If they are still its own for a majority, the trial can not have
//     succeeded, and it takes them back: again on trial, as a replica of the target may know of
//     the first one and want them. Else they are the target's, or its successor's, also if that
//     one cannot be reached now.
//
// A claim on trial is worth more than that of the source, and less than all that come after
// it: see rank.

// moveStep is what the nodes tell each other.
type moveStep byte

const (
	moveWant  moveStep = iota + 1 // target: I have everything
	moveGiven                     // source: the slots are yours
	moveNo                        // source: they are not
	moveWhose                     // source to a voter: are they still mine?
	moveYours                     // voter: yes
)

type moveMessage struct {
	step  moveStep
	token uint64 // of the target's Take
	epoch uint64 // want: the target's currentEpoch; given: the configEpoch that it gets; whose, yours: document.stamp
	over  uint64 // given: the configEpoch of the source
	slots slots.Set
}

func (o *moveMessage) append(b []byte) []byte {
	b = append(b, byte(kindMove), byte(o.step))
	for _, n := range [...]uint64{o.token, o.epoch, o.over} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return o.slots.AppendBitmap(b)
}

func parseMove(body []byte) (o moveMessage, err error) {
	r := reader{b: body}
	o.step, o.token, o.epoch, o.over = moveStep(r.byte()), r.u64(), r.u64(), r.u64()
	set, err := slots.SetFromBitmap(r.take(slots.SetBytes))
	if err != nil || r.end() != nil || o.epoch > maxEpoch || o.over > maxEpoch {
		return o, ErrWire
	}
	o.slots = *set
	return o, nil
}

func (m *Machine) tellMove(to string, o moveMessage) { m.send(to, kindMove, o.append(nil)) }

func (m *Machine) stepMove(from *node, o moveMessage) {
	switch o.step {
	case moveWant:
		m.stepWant(from, &o)
	case moveGiven:
		m.stepGiven(from, &o)
	case moveNo:
		if t := &m.incoming; t.from == from.id && t.token == o.token && t.seq == 0 {
			m.abortIncoming("the source node refused the transfer")
		}
	case moveWhose:
		if o.epoch != m.doc.stamp() || m.self.rec.abstains {
			return
		}
		for s := range o.slots.All() {
			if m.bound[s] != from {
				return
			}
		}
		o.step = moveYours
		m.tellMove(from.id, o)
	case moveYours:
		m.stepYours(from, &o)
	}
}

// claimsProvisionally reports whether a claim of the node is one on trial.
func (n *node) claimsProvisionally(s slots.Slot) bool {
	return n.rec.TrialOf != "" && n.rec.Incoming.Has(s)
}

// rank orders the claims to a slot: by configEpoch, and one on trial comes right after the
// configEpoch of who gave the slot.
func (n *node) rank(s slots.Slot) uint64 {
	if n.claimsProvisionally(s) {
		return 2*n.rec.TrialOver + 1
	}
	return 2 * n.claimEpoch()
}

// promised reports whether this node has voted for a replica that wants slots which the node n
// has on trial, and may have been elected.
func (m *Machine) promised(n *node) bool {
	if n.rec.TrialOf == "" {
		return false
	}
	for i := range m.open {
		o := &m.open[i]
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

// movePatience is how long the target tries, counted from its first "want"; the source asks the
// voters when that is over for certain.
func (c *Config) movePatience() time.Duration { return c.NodeTimeout / 2 }

func (m *Machine) tickMoves() {
	m.tickIncoming()
	m.tickOutgoing()
}

// heldSlots are the slots bound to this node that it must not serve now; nil: none.
func (m *Machine) heldSlots() *slots.Set {
	var held slots.Set
	if m.incoming.seq != 0 {
		held.Union(&m.incoming.slots)
	}
	if m.outgoing.given() {
		held.Union(&m.outgoing.slots)
	}
	if held.Empty() {
		return nil
	}
	return new(held) // so that the usual case allocates nothing
}

// moving reports whether slots are between two nodes. What this node claims must not become
// worth more meanwhile.
func (m *Machine) moving() bool { return m.outgoing.given() || m.incoming.seq != 0 }

// incoming are the slots whose keys come in here, or to the primary of this replica.
func (m *Machine) incomingSlots() slots.Set {
	if p := m.nodes[m.self.rec.Primary]; p != nil {
		return p.rec.Incoming
	}
	return m.self.rec.Incoming
}

package cluster

import (
	"encoding/binary"
	"fmt"
	"slices"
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

// migrator is the part of Machine that transfers the ownership of slots in an atomic migration.
type migrator struct {
	*core
	incoming incomingMigration
	outgoing outgoingMigration

	host interface {
		bind(s slots.Slot, n *node)
		loseKeys(taken *slots.Set)
		ping(n *node)
		leased() bool
		contested(id string) bool
		promised(n *node) bool
	}
	sync interface {
		checkSyncTarget(source, target *node) error
		superseded() bool
	}
}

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

func (mg *migrator) tellMove(to string, o moveMessage) { mg.send(to, kindMove, o.append(nil)) }

func (mg *migrator) step(from *node, o moveMessage) {
	switch o.step {
	case moveWant:
		mg.stepWant(from, &o)
	case moveGiven:
		mg.stepGiven(from, &o)
	case moveNo:
		if t := &mg.incoming; t.from == from.id && t.token == o.token && t.seq == 0 {
			mg.abortIncoming("the source node refused the transfer")
		}
	case moveWhose:
		if o.epoch != mg.doc.stamp() || mg.self.rec.abstains {
			return
		}
		for s := range o.slots.All() {
			if mg.bound[s] != from {
				return
			}
		}
		o.step = moveYours
		mg.tellMove(from.id, o)
	case moveYours:
		mg.stepYours(from, &o)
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

// movePatience is how long the target tries, counted from its first "want"; the source asks the
// voters when that is over for certain.
func (c *Config) movePatience() time.Duration { return c.NodeTimeout / 2 }

func (mg *migrator) tick() {
	mg.tickIncoming()
	mg.tickOutgoing()
}

// heldSlots are the slots bound to this node that it must not serve now; nil: none.
func (mg *migrator) heldSlots() *slots.Set {
	var held slots.Set
	if mg.incoming.seq != 0 {
		held.Union(&mg.incoming.slots)
	}
	if mg.outgoing.given() {
		held.Union(&mg.outgoing.slots)
	}
	if held.Empty() {
		return nil
	}
	return new(held) // so that the usual case allocates nothing
}

// moving reports whether slots are between two nodes. What this node claims must not become
// worth more meanwhile.
func (mg *migrator) moving() bool { return mg.outgoing.given() || mg.incoming.seq != 0 }

// incoming are the slots whose keys come in here, or to the primary of this replica.
func (mg *migrator) incomingSlots() slots.Set {
	if p := mg.nodes[mg.self.rec.Primary]; p != nil {
		return p.rec.Incoming
	}
	return mg.self.rec.Incoming
}

// abstains reports whether this node neither votes for n nor renews its lease, because a slot migration that adds it to
// the voters, or removes it, is undecided. docs/internals/durability.md explains why that is enough.
func (mg *migrator) abstains(n *node) bool {
	joins := mg.incoming.seq != 0 && !slices.Contains(mg.incoming.voters, mg.self.id)
	leaves := mg.outgoing.given() && mg.outgoing.slots.Len() >= mg.self.owned && n.id != mg.outgoing.to
	return (joins || leaves) && mg.primariesVote() && slices.ContainsFunc(mg.order, func(o *node) bool { return o.primary() && o.rec.sync.on() })
}

// appendConf appends what moves of slots mean after a restart.
func (mg *migrator) appendConf(b []byte) []byte {
	in := mg.self.rec.Incoming
	in.Union(&mg.doomed)
	if mg.incoming.back { // they are the gift, still
		in.Subtract(&mg.incoming.slots)
	} else if mg.incoming.seq != 0 {
		b = fmt.Appendf(b, " %s %s", varProvisionalClaim, mg.incoming.from)
	}
	if !in.Empty() {
		b = fmt.Appendf(b, " %s %s", varIncoming, confSlots(&in))
	}
	if g := &mg.outgoing; g.given() {
		b = fmt.Appendf(b, " %s %s:%d:%d:%s", varOutgoingMigration, g.to, g.epoch, g.token, confSlots(&g.slots))
	}
	return b
}

// movesAtOnce is the error for a slot that an admin moves while it goes by itself.
func (mg *migrator) movesAtOnce(s slots.Slot) error {
	mg.endOutgoing() // the migration may have finished since the last tick
	switch {
	case mg.self.rec.Incoming.Has(s):
		return errMoveComes
	case mg.outgoing.slots.Has(s):
		return errMoveGoes
	}
	return nil
}

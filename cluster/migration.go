package cluster

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/region"
	"clusternode/slots"
)

// In an atomic migration, the server sends the keys of some slots, and all changes of them, from the source to the
// target. When the target has everything and writes to the slots are paused, the ownership is transferred here:
//
//	source                                target                              voters
//	  | Offer                               |                                    |
//	  |          <------- want -----------  | Take                               |
//	  | syncs that it has released them     |                                    |
//	  |          ------- given ---------->  | claims the slots provisionally     |
//	  |                                     |  ---- record, heartbeat -------->  |
//	  |                                     |  <------------- clear -----------  |
//	  |                                     | a majority knows: syncs the final  |
//	  |                                     | claim, and then serves them        |
//	  |          <--- final claim --------  |                                    |
//	  | deletes the keys                    |                                    |
//
// No node serves the slots between "given" and the final claim, which takes a few milliseconds.
//
// A majority of the voters decides who owns them, so that the result also binds replicas that are elected later:
//
//   - A voter that knows the provisional claim votes for no replica of the source that claims
//     the slots. One that has voted for such a replica does not reply "clear" to the target
//     until that election is over (promised). So at most one of the two wins.
//   - The target gives up permanently if no majority has replied half a node timeout after its
//     request, or if it restarts.
//   - The target gets its new configEpoch only with the final claim, and a voter that has replied
//     "clear" votes only for later epochs. So a replica that replaces the target has a greater
//     one, whether the claim succeeds or not.
//   - That replica inherits the provisional claim. The source votes for it like any voter that knows the claim.
//   - The source keeps the keys. If it does not know the result after that time, it asks the
//     voters. If a majority still regards it as the owner, the claim cannot have succeeded, and
//     it takes the slots back. That claim is provisional too, because a replica of the target
//     may know the first one. Otherwise the target or its successor owns them, even if it is
//     unreachable.
//   - A voter does not answer the source while a replica of the source may have won an election.
//     Once it has answered, it votes only for later epochs. So the claim by which the source takes
//     the slots back never beats that of its own successor.
//
// A provisional claim beats that of the source, and loses to all later ones: see rank.

// migrator is the part of Machine that transfers the ownership of slots in an atomic migration.
type migrator struct {
	*core
	incoming incomingMigration
	outgoing outgoingMigration
	unsaved  unsavedClaim
	returned []*returnedSlots

	host interface {
		bind(s slots.Slot, n *node)
		dropImported(set *slots.Set)
		takeReturned(target *node, set *slots.Set)
		ping(n *node)
		awaitsOpening(set *slots.Set) bool
		leased() bool
		contested(id string) bool
		promised(n *node) bool
	}
	sync interface {
		checkSyncTarget(source, target *node) error
		superseded() bool
	}
	standbys interface {
		ownCopy() region.Copy
		haveImport(from string, end region.Mark) bool
	}
}

// moveStep is what the nodes tell each other.
type moveStep byte

const (
	moveWant     moveStep = iota + 1 // target: I have everything
	moveGiven                        // source: the slots are yours
	moveNo                           // source: they are not
	moveWhose                        // source to a voter: are they still mine?
	moveYours                        // voter: yes
	moveReturned                     // target to the source's shard: I have given them up; 0.6.0 ignores it
)

type moveMessage struct {
	step  moveStep
	token uint64 // of the target's Take
	epoch uint64 // want: the target's currentEpoch; given: the configEpoch that it gets; whose, yours: document.stamp
	over  uint64 // given: the configEpoch of the source; whose: the one that the target got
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
		if o.epoch != mg.doc.stamp() || mg.self.rec.abstains || mg.host.contested(from.id) {
			return
		}
		for s := range o.slots.All() {
			if mg.bound[s] != from {
				return
			}
		}
		mg.passEpoch(o.over)
		o.step = moveYours
		mg.tellMove(from.id, o)
	case moveYours:
		mg.stepYours(from, &o)
	case moveReturned:
		mg.host.takeReturned(from, &o.slots)
	}
}

// passEpoch makes this node vote only in elections after an epoch, also after a restart.
func (mg *migrator) passEpoch(epoch uint64) {
	if mg.epochs.current <= epoch {
		mg.sawEpoch(min(epoch+1, maxEpoch))
		mg.save(true)
	}
}

// claimsProvisionally reports whether the node's claim to a slot still needs the confirmation of a majority.
func (n *node) claimsProvisionally(s slots.Slot) bool {
	return n.rec.TrialOf != "" && n.rec.Incoming.Has(s)
}

// claimRank orders the claims to a slot: by the promotion of their region, and then by configEpoch.
type claimRank struct {
	promotion region.Promotion
	epoch     uint64 // doubled, so that a provisional claim fits between two
}

func (r claimRank) beats(o claimRank) bool {
	return r.promotion > o.promotion || r.promotion == o.promotion && r.epoch > o.epoch
}

// finalRank is the rank of a node's claims that are not provisional.
func (n *node) finalRank() claimRank { return claimRank{n.rec.region.Claims, 2 * n.claimEpoch()} }

// rank is that of a node's claim to a slot. A provisional claim ranks just above the configEpoch of the source.
func (n *node) rank(s slots.Slot) claimRank {
	if n.claimsProvisionally(s) {
		return claimRank{n.rec.region.Claims, 2*n.rec.TrialOver + 1}
	}
	return n.finalRank()
}

// movePatience is how long the target tries, counted from its first "want"; the source asks the
// voters when that is over for certain.
func (c *Config) movePatience() time.Duration { return c.NodeTimeout / 2 }

func (mg *migrator) tick() {
	mg.tickIncoming()
	mg.tickOutgoing()
	mg.tickReturned()
}

// heldSlots are the slots bound to this node that it must not serve now; nil: none.
func (mg *migrator) heldSlots() *slots.Set {
	var held slots.Set
	if mg.unsaved.exists {
		for s := range mg.unsaved.slots.All() {
			if mg.bound[s] == mg.self {
				held.Add(s)
			}
		}
	}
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

// incomingSlots are the slots that this node, or its primary, has listed as incoming.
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
	return (joins || leaves) && mg.doc.primariesVote() && slices.ContainsFunc(mg.order, func(o *node) bool { return o.primary() && o.rec.sync.on() })
}

// appendConf appends what moves of slots mean after a restart.
func (mg *migrator) appendConf(b []byte) []byte {
	in := mg.self.rec.Incoming
	in.Union(&mg.doomed)
	if mg.incoming.back { // they are saved as the outgoing migration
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

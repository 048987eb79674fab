package recency

import "cmp"

// Generation identifies the run of the primary that began a replication ID. Generations grow with each failover and each
// restart. Within one, offsets only grow, even if the ID changes. The zero value means unknown.
type Generation struct {
	Epoch uint64 // the primary's configEpoch
	Boot  uint64 // its boot counter, which is at least 1
	// Promotion is the region promotion under which the primary got its slots, or 0. It outranks the other fields.
	Promotion uint64
}

// Known reports whether g is a generation.
func (g Generation) Known() bool { return g.Boot != 0 }

// Compare orders two known generations as cmp.Compare does.
func (g Generation) Compare(o Generation) int {
	return cmp.Or(cmp.Compare(g.Promotion, o.Promotion), cmp.Compare(g.Epoch, o.Epoch), cmp.Compare(g.Boot, o.Boot))
}

// Term says whether a replication ID of a synchronous shard began before its primary was elected. That primary had
// every committed write, so whatever else a copy from an earlier term has was never committed. 0 means unknown.
type Term int

// The terms are in ascending order.
const (
	EarlierTerm Term = iota + 1
	PresentTerm
)

// Copy is what the comparing node knows about the data of one node of its shard.
type Copy struct {
	Empty  bool
	ID     uint32 // a hash of the replication ID
	Offset int64
	// Resumed is the previous ID of a replica that is catching up after a partial resynchronization, or 0. Such a replica
	// has its primary's new ID, but may still lack writes that were made under the previous one.
	Resumed    uint32
	Generation Generation
	Term       Term
	// Seen is the place of ID, from 1, among the IDs that the comparing node has had. It is 0 for any other ID.
	Seen int
	// Latest means that ID is the last one under which the shard's primary has served.
	Latest bool

	Running  bool // the process got the data from the replication stream or from clients, not only from its files
	Restored bool // the data comes from a file that an operator has put in the place of the primary's own
	Edited   bool // the data comes from a file that does not match its checksums
}

// Order is the result of a comparison.
type Order int

// The first three are the results of cmp.Compare.
const (
	Older Order = iota - 1
	Same
	Newer
	Undecided // each copy may have writes that the other lacks
)

// Compare says how a relates to b.
func Compare(a, b Copy) Order {
	if a.Empty || b.Empty {
		return prefer(!a.Empty, !b.Empty)
	}
	order := byPosition(a, b)
	if a.Edited != b.Edited {
		intact := prefer(!a.Edited, !b.Edited)
		if order == intact || order == Same {
			return intact
		}
		// The edited file never wins, but it may have the only copy of later writes.
		return firstDecision(prefer(a.synchronized(), b.synchronized()))
	}
	if order != Undecided {
		return order
	}
	return firstDecision(prefer(a.synchronized(), b.synchronized()), prefer(a.Restored, b.Restored), prefer(a.Latest, b.Latest))
}

// CompareOrByOffset is Compare for a caller that has to choose. Where Compare cannot tell, it prefers the intact copy,
// and then the greater offset, as Redis does.
func CompareOrByOffset(a, b Copy) Order {
	if order := Compare(a, b); order != Undecided {
		return order
	}
	return cmp.Or(prefer(!a.Edited, !b.Edited), byOffset(a, b))
}

// synchronized reports whether the copy is that of a running replica that followed the primary's last stream.
func (c Copy) synchronized() bool { return c.Running && c.Latest && !c.Edited }

func (c Copy) resumes(o Copy) bool { return c.Resumed != 0 && c.Resumed == o.ID }

func byPosition(a, b Copy) Order {
	switch {
	case a.ID == b.ID, a.resumes(b), b.resumes(a):
		return byOffset(a, b)
	case a.Seen != 0 && b.Seen != 0:
		return Order(cmp.Compare(a.Seen, b.Seen))
	case a.Term != 0 && b.Term != 0 && a.Term != b.Term:
		return Order(cmp.Compare(a.Term, b.Term))
	case a.Generation.Known() && b.Generation.Known():
		return cmp.Or(Order(a.Generation.Compare(b.Generation)), byOffset(a, b))
	}
	return Undecided
}

func byOffset(a, b Copy) Order { return Order(cmp.Compare(a.Offset, b.Offset)) }

// prefer orders two copies by whether each has a property.
func prefer(a, b bool) Order {
	switch {
	case a == b:
		return Same
	case a:
		return Newer
	}
	return Older
}

// firstDecision returns the first order that is not Same, or Undecided.
func firstDecision(orders ...Order) Order { return cmp.Or(cmp.Or(orders...), Undecided) }

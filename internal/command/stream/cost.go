package stream

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// What streams cost, for Spec.Cost: an entry that is replied, a pack of them that
// is freed, and a pending one that is found and changed.
const (
	nanosPerEntry   = 200
	nanosPerPack    = 300
	nanosPerPending = 500

	fewPacks = 1000 // may be freed at once
)

// countArg is the number behind COUNT from argument i on, or n if there is none.
func countArg(c *core.Ctx, i int, n int64) int64 {
	for ; i+1 < len(c.Args); i++ {
		if core.EqualFold(c.Args[i], "count") {
			if count, ok := resp.ParseInt(c.Args[i+1]); ok && count > 0 {
				return min(count, n)
			}
		}
	}
	return n
}

// entriesAround is about how many entries a key's stream has from lo to hi.
func entriesAround(k *core.Key, lo, hi object.StreamID) int64 {
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Type() != keyspace.TypeStream {
		return 0
	}
	s := streamOf(k, e)
	return s.Around(lo, hi)
}

// costOfRange is the cost of XRANGE or XREVRANGE.
func costOfRange(c *core.Ctx) int64 {
	lo, hi := c.Args[2], c.Args[3]
	if c.Spec.Name == "xrevrange" {
		lo, hi = hi, lo
	}
	from, _ := parseStreamID(bytes.TrimPrefix(lo, []byte("(")), 0)
	to, _ := parseStreamID(bytes.TrimPrefix(hi, []byte("(")), math.MaxUint64)
	return countArg(c, 4, entriesAround(&c.Keys[0], from, to)) * nanosPerEntry
}

// costOfXtrim is the cost of what is trimmed, in whole packs.
func costOfXtrim(c *core.Ctx) int64 {
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Type() != keyspace.TypeStream {
		return 0
	}
	s := streamOf(k, e)
	if s.Nodes() < fewPacks && (s.Groups() == 0 || !namesRefPolicy(c)) {
		return 0
	}
	o, problem := parseAdd(c, c.Spec.Arity == -5)
	switch {
	case problem != "" || !o.trims:
		return 0
	case o.refs == deleteRefs || o.refs == onlyAcked:
		return entriesToTrim(&s, &o) * int64(s.Groups()+1) * nanosPerEntry
	case o.trim.ByID:
		return int64(s.NodesBefore(o.trim.MinID)) * nanosPerPack
	case s.Len() <= o.trim.MaxLen:
		return 0
	}
	return int64((s.Len()-o.trim.MaxLen)/(s.Len()/uint64(s.Nodes())+1)) * nanosPerPack
}

// namesRefPolicy reports whether XADD or XTRIM may have KEEPREF, DELREF or ACKED.
func namesRefPolicy(c *core.Ctx) bool {
	return slices.ContainsFunc(c.Args[2:], func(arg []byte) bool { return parseRefPolicy(arg) != refsDefault })
}

// entriesToTrim is about how many entries TrimEntries looks at.
func entriesToTrim(s *object.Stream, o *addOptions) int64 {
	switch {
	case o.trim.ByID:
		return s.Around(object.StreamID{}, o.trim.MinID)
	case s.Len() <= o.trim.MaxLen:
		return 0
	}
	return int64(s.Len() - o.trim.MaxLen)
}

// costOfIDs is the cost of a command that finds each of the IDs it names.
func costOfIDs(c *core.Ctx) int64 { return int64(len(c.Args)) * nanosPerPending }

// costOfRead is the cost of what there is behind the IDs of XREAD, or of all
// that a group has not seen or has pending.
func costOfRead(c *core.Ctx) (cost int64) {
	grouped := c.Spec.Name == "xreadgroup"
	o, problem := parseRead(c, grouped)
	if problem != "" || len(c.Keys) != (len(c.Args)-o.streams)/2 {
		return 0
	}
	for i := range c.Keys {
		k, arg := &c.Keys[i], c.Args[o.streams+len(c.Keys)+i]
		from, isID := parseStrictID(arg, 0)
		var n int64
		switch g, found := groupIn(k, o.group); {
		case grouped && !found, !grouped && !isID: // an error, or nothing behind $
		case !grouped:
			n = entriesAround(k, from, object.MaxStreamID) * nanosPerEntry
		case isID:
			n = int64(g.Pending()) * nanosPerPending
		default:
			n = entriesAround(k, g.LastID(), object.MaxStreamID) * (nanosPerEntry + nanosPerPending)
			if o.claim {
				n += int64(g.Pending()) * (nanosPerEntry + nanosPerPending)
			}
			if o.claim && !g.Indexed() {
				cost += int64(g.Pending()) * nanosPerPending
			}
		}
		if o.count > 0 {
			n = min(n, o.count*(nanosPerEntry+nanosPerPending))
		}
		cost += n
	}
	return cost
}

// costOfInfo is the cost of XINFO STREAM. The COUNT of FULL applies to the entries, and again to the pending entries
// of each group and of each consumer.
func costOfInfo(c *core.Ctx) int64 {
	if len(c.Args) < 4 {
		return 0
	}
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Type() != keyspace.TypeStream {
		return 0
	}
	count := int64(defaultFullCount)
	if n, ok := resp.ParseInt(c.Args[len(c.Args)-1]); ok && n >= 0 {
		count = min(cmp.Or(n, math.MaxInt32), math.MaxInt32) // 0 asks for all
	}
	s := streamOf(k, e)
	cost := min(count, int64(s.Len())) * nanosPerEntry
	s.EachGroup(func(g *object.StreamGroup) bool {
		pending, consumers := int64(g.Pending()), int64(g.Consumers())
		cost += (1+consumers+min(pending, count))*nanosPerEntry + min(pending, count*consumers)*nanosPerPending
		return cost <= core.LongCost
	})
	return cost
}

// groupIn finds a group in a key's stream without replying.
func groupIn(k *core.Key, name []byte) (g object.StreamGroup, ok bool) {
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Type() != object.TypeStream {
		return g, false
	}
	s := streamOf(k, e)
	return s.Group(name)
}

// costOfGroup is the cost of visiting all that is pending in a group.
func costOfGroup(c *core.Ctx) int64 {
	g, ok := groupIn(&c.Keys[0], c.Args[3])
	if !ok {
		return 0
	}
	return int64(g.Pending()) * nanosPerPending / 2
}

// costOfConsumer is the cost of removing all that is pending for a consumer.
func costOfConsumer(c *core.Ctx) int64 {
	if g, ok := groupIn(&c.Keys[0], c.Args[3]); ok {
		if consumer, ok := g.Consumer(c.Args[4]); ok {
			return int64(consumer.Pending()) * nanosPerPending / 2
		}
	}
	return 0
}

// costOfPending is the cost of XPENDING or XAUTOCLAIM: of what they look at.
func costOfPending(c *core.Ctx) int64 {
	g, ok := groupIn(&c.Keys[0], c.Args[2])
	if !ok {
		return 0
	}
	if len(c.Args) == 3 {
		return int64(g.Consumers()) * nanosPerPending
	}
	n := int64(100)
	for i := 5; i < len(c.Args); i++ { // COUNT's, or the count of XPENDING
		if count, ok := resp.ParseInt(c.Args[i]); ok && count > n {
			n = count
		}
	}
	return min(n, math.MaxInt32, int64(g.Pending())) * nanosPerPending
}

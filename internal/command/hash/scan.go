package hash

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

func costOfHrandfield(c *core.Ctx) int64 {
	if len(c.Args) < 3 {
		return 0
	}
	return core.CostOfCount(c, hashLen(&c.Keys[0]))
}

func hrandfield(c *core.Ctx) {
	if len(c.Args) == 2 {
		h, exists, ok := readHash(c, &c.Keys[0])
		switch {
		case !ok:
		case !exists:
			c.W.Null()
		default:
			p := newFieldPicker(c, &h)
			if p.n == 0 {
				c.W.Null()
				return
			}
			it := p.at(c.Rand.IntN(p.n))
			c.W.Bulk(it.Field())
		}
		return
	}
	count, ok := core.IntBetween(c, c.Args[2], -math.MaxInt64, math.MaxInt64, "")
	if !ok {
		return
	}
	withValues := len(c.Args) == 4
	switch {
	case len(c.Args) > 4 || withValues && !core.EqualFold(c.Args[3], "withvalues"):
		c.W.Error(resp.ErrSyntax)
		return
	case withValues && (count < -math.MaxInt64/2 || count > math.MaxInt64/2):
		c.W.Error(core.ErrRandomReply)
		return
	}
	h, exists, ok := readHash(c, &c.Keys[0])
	if !ok {
		return
	}
	if !exists || count == 0 {
		c.W.Array(0)
		return
	}
	p := newFieldPicker(c, &h)
	switch {
	case p.n == 0:
		c.W.Array(0)
	case count < 0:
		pickFields(c, &p, -count, withValues)
	default:
		pickDifferentFields(c, &p, int(min(count, int64(p.n))), withValues)
	}
}

// fieldPicker numbers the fields of a hash that are there.
type fieldPicker struct {
	h    *object.Hash
	n    int
	live []int32 // which of the fields they are; nil: all
}

func newFieldPicker(c *core.Ctx, h *object.Hash) fieldPicker {
	p := fieldPicker{h: h, n: h.Len()}
	if !core.FieldExpired(c, h.FirstExpire()) {
		return p
	}
	i := int32(0)
	p.live = []int32{}
	h.Each(func(_, _ []byte, at int64) bool {
		if !core.FieldExpired(c, at) {
			p.live = append(p.live, i)
		}
		i++
		return true
	})
	p.n = len(p.live)
	return p
}

func (p *fieldPicker) at(i int) object.HashIter {
	if p.live != nil {
		i = int(p.live[i])
	}
	return p.h.At(i)
}

// replyPicked replies a field, with its value as a pair in RESP3.
func replyPicked(c *core.Ctx, it *object.HashIter, withValues bool) {
	if withValues && c.W.Proto > 2 {
		c.W.Array(2)
	}
	c.W.Bulk(it.Field())
	if withValues {
		c.W.Bulk(it.Value())
	}
}

// pickFields replies count fields, each picked among all.
func pickFields(c *core.Ctx, p *fieldPicker, count int64, withValues bool) {
	if count > core.MaxRandomReply/6 {
		c.W.Error(core.ErrRandomReply)
		return
	}
	mark, dropped := len(c.W.Buf), c.W.Dropped
	core.BeginPairs(c, int(count), withValues)
	for ; count > 0 && c.W.Dropped == dropped; count-- {
		it := p.at(c.Rand.IntN(p.n))
		replyPicked(c, &it, withValues)
		if len(c.W.Buf)-mark > core.MaxRandomReply {
			c.W.Error(core.ErrRandomReply)
			core.DropReply(c, mark)
			return
		}
	}
}

// pickDifferentFields replies count different fields, in their order; all subsets
// of that size are equally likely.
func pickDifferentFields(c *core.Ctx, p *fieldPicker, count int, withValues bool) {
	core.BeginPairs(c, count, withValues)
	if count < p.n/8 && p.h.Encoding() == object.EncHashtable {
		for _, i := range core.PickIndexes(c.Rand, p.n, count) {
			it := p.at(int(i))
			replyPicked(c, &it, withValues)
		}
		return
	}
	i, it := 0, p.h.At(0)
	for ; count > 0; it.Next() {
		if core.FieldExpired(c, it.ExpireAt()) {
			continue
		}
		if c.Rand.IntN(p.n-i) < count {
			replyPicked(c, &it, withValues)
			count--
		}
		i++
	}
}

// costOfHscan is the cost of the part that is visited.
func costOfHscan(c *core.Ctx) int64 {
	return core.CostOfValueScan(c.Args, "novalues", hashLen(&c.Keys[0]))
}

func hscan(c *core.Ctx) {
	var scan core.ValueScan
	e, ok := scan.Begin(c, keyspace.TypeHash, "novalues")
	if !ok {
		return
	}
	add := func(field, value []byte, at int64) {
		if core.FieldExpired(c, at) || !scan.Matches(field) {
			return
		}
		scan.List.Add(field)
		if !scan.Bare {
			scan.List.Add(value)
		}
	}
	h := hashOf(&c.Keys[0], e)
	scan.End(c, h.Scan(scan.Cursor, scan.Count, add))
}

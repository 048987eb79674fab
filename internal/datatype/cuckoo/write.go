package cuckoo

import (
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
)

var errTooLarge error = errtext.Wording("ERR the cuckoo filter would exceed its size limit: 4 GiB in 65535 sub-filters")

// createEmpty creates a filter with free slots, and replies.
func createEmpty(c *core.Ctx, h header) (created bool) {
	switch _, exists, ok := c.OpenValue(&c.Keys[0], Type); {
	case !ok:
	case exists:
		c.W.Error("ERR item exists")
	case !h.valid():
		c.W.Error("Invalid header")
	default:
		if _, created = sketch.Create(c, Type, h, h.size()); created {
			sketch.Done(c)
		}
	}
	return created
}

func reserve(c *core.Ctx) {
	if p, err := parseReserve(c); err != nil {
		sketch.Fail(c, err)
	} else if createEmpty(c, p.header()) && c.Propagates() {
		c.Rewrite(p.command(c.Args[1])...)
	}
}

// adding is one of the commands that add items.
type adding struct{ many, unique bool }

// outcome is the reply of CF.INSERTNX for an item.
type outcome int

const (
	full outcome = iota - 1
	present
	added
)

func (a adding) run(c *core.Ctx) {
	r, err := parseAdd(c)
	if err != nil {
		sketch.Fail(c, err)
		return
	}
	k := &c.Keys[0]
	b, exists, ok := c.OpenValue(k, Type)
	if ok && !exists {
		if r.noCreate {
			c.W.Error(errMissing)
			return
		}
		h := r.header()
		b, ok = sketch.Create(c, Type, h, h.size())
	}
	if !ok {
		return
	}
	f := view(sketch.ValueOf(b))
	if exists && int64(f.header().filters()) >= c.Env.Settings.CuckooMaxExpansions.Load() && !sketch.Replayed(c) {
		c.W.Error("Maximum expansions reached")
		return
	}
	before := f.header().items()
	done := a.addAll(c, b, &f, r.items)
	if exists && f.header().items() == before {
		return
	}
	c.Changed(k)
	effect := c.Args[:len(c.Args)-len(r.items)+done] // a replica might have the memory for the other items
	if !exists && c.Propagates() {
		c.PropagateNothing()
		c.Propagate(int(k.DB), r.command(k.Bytes)...)
		c.Propagate(int(k.DB), effect...)
	} else if done < len(r.items) {
		c.Rewrite(effect...)
	}
}

// addAll replies for each item. It returns the number of items before the first error, which all others get too.
func (a adding) addAll(c *core.Ctx, b datatype.Body, f *filter, items [][]byte) int {
	if a.many {
		c.W.Array(len(items))
	}
	for i, item := range items {
		switch result, err := a.add(c, b, f, probeOf(item)); {
		case err != nil:
			for range items[i:] {
				sketch.Fail(c, err)
			}
			return i
		case a.many && (a.unique || c.W.Proto != 3):
			c.W.Int(int64(result))
		case !a.many && result == full && !sketch.Replayed(c):
			c.W.Error("Filter is full")
		default:
			c.W.Bool(result == added)
		}
	}
	return len(items)
}

func (a adding) add(c *core.Ctx, b datatype.Body, f *filter, p probe) (outcome, error) {
	if a.unique && f.has(p) {
		return present, nil
	}
	if ok, err := f.insert(p); ok || err != nil {
		return added, err
	}
	h := f.header()
	if h.expansion() == 0 {
		return full, nil
	}
	if h.filters() == maxFilters || !h.fitsAfter(h.last()) {
		return full, errTooLarge
	}
	s := h.after(h.last())
	if err := sketch.CheckMemory(c, "cuckoo filter", uint64(s.end())); err != nil {
		return full, err
	}
	return added, f.expand(b, s, p)
}

// open gives the same error for a missing key and for one of another type, as Redis does.
func open(c *core.Ctx, missing string) (b datatype.Body, ok bool) {
	if _, ok := sketch.Peek(c, 0, Type); !ok {
		c.W.Error(missing)
		return b, false
	}
	return sketch.Open(c, Type, missing)
}

func del(c *core.Ctx) {
	b, ok := open(c, "Not found")
	if !ok {
		return
	}
	f, p := view(sketch.ValueOf(b)), probeOf(c.Args[2])
	at := f.find(p, p.fingerprint)
	if at >= 0 {
		if err := f.remove(b, at); err != nil {
			sketch.Fail(c, err)
			return
		}
		c.Changed(&c.Keys[0])
	}
	c.W.Bool(at >= 0)
}

func compact(c *core.Ctx) {
	b, ok := open(c, "Cuckoo filter was not found")
	if !ok {
		return
	}
	f := view(sketch.ValueOf(b))
	if err := f.Own(0, f.header().size()); err != nil {
		sketch.Fail(c, err)
		return
	}
	f.compact(b, true)
	sketch.Done(c)
}

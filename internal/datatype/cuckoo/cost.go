package cuckoo

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
)

// Costs are in nanoseconds. Allocating or comparing a byte counts as one.

func (h header) bucketCost() int64 { return int64(20 + h.bucketSize()) }
func (h header) findCost() int64   { return 2 * int64(h.filters()) * h.bucketCost() }

func (f *filter) peek(c *core.Ctx) bool {
	v, ok := sketch.Peek(c, 0, Type)
	if ok {
		f.View(v, headSize)
	}
	return ok
}

func lookupCost(c *core.Ctx) int64 {
	var f filter
	if !f.peek(c) {
		return int64(len(c.Args))
	}
	return sketch.HashCost(c) + int64(len(c.Args)-2)*f.header().findCost()
}

func reserveCost(c *core.Ctx) int64 {
	if p, err := parseReserve(c); err == nil {
		return int64(p.header().size())
	}
	return 0
}

func addCost(c *core.Ctx) int64 {
	r, err := parseAdd(c)
	if err != nil {
		return 0
	}
	var f filter
	cost := sketch.HashCost(c)
	if !f.peek(c) {
		f.Head = r.header()
		cost += int64(f.header().size())
	} else if h := f.header(); f.mayExpandMuch(r.items) {
		cost += int64(sketch.Size(h.last().size(), h.expansion()))
	}
	h := f.header()
	return cost + int64(len(r.items))*(h.findCost()+int64(h.iterations())*h.bucketCost())
}

// mayExpandMuch reports whether the next sub-filter is large, and an item has no free slot. It does not look at more
// items than it can check quickly.
func (f *filter) mayExpandMuch(items [][]byte) bool {
	const large, huge, fewItems, shortItem = 4 << 20, 64 << 20, 128, 1 << 10
	h := f.header()
	last := h.last()
	sparse := h.items()+uint64(len(items)) < uint64(last.end()/4) // it rarely expands
	if next := sketch.Size(last.size(), h.expansion()); next < large || sparse && next < huge {
		return false
	}
	for i, item := range items {
		if i == fewItems || len(item) > shortItem || f.find(probeOf(item), empty) < 0 {
			return true
		}
	}
	return false
}

func delCost(c *core.Ctx) int64 {
	var f filter
	switch {
	case !f.peek(c):
		return 0
	case f.header().compactsNext():
		return sketch.HashCost(c) + compactCost(c)
	}
	return sketch.HashCost(c) + f.header().findCost()
}

func compactCost(c *core.Ctx) int64 {
	var f filter
	if !f.peek(c) {
		return 0
	}
	return int64(f.header().size()) * f.header().findCost()
}

func loadChunkCost(c *core.Ctx) int64 {
	if h := header(c.Args[3]); string(c.Args[2]) == "1" && h.valid() {
		return int64(h.size())
	}
	return int64(len(c.Args[3]))
}

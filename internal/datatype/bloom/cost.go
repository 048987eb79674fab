package bloom

import "clusternode/internal/command/core"

// probeCost is in nanoseconds. Allocating or hashing a byte counts as one.
const probeCost = 50

func peek(c *core.Ctx) (filter, bool) { return filterIn(&c.Keys[0], c.Peek(&c.Keys[0])) }

// itemsCost is the cost of hashing items and probing for each.
func itemsCost(items [][]byte, probes int) (cost int64) {
	for _, item := range items {
		cost += int64(len(item) + probes*probeCost)
	}
	return cost
}

// probesPerItem assumes that a sub-filter without the item is left after two probes.
func (l layout) probesPerItem() int { return 2*l.count() + int(l.last().hashes) }

func existsCost(c *core.Ctx) int64 {
	if f, ok := peek(c); ok {
		return itemsCost(c.Args[2:], f.probesPerItem())
	}
	return int64(len(c.Args))
}

func addCost(c *core.Ctx) int64 { return request{params: defaults(c), items: c.Args[2:]}.cost(c) }

func insertCost(c *core.Ctx) int64 {
	if r, err := parseInsert(c); err == nil {
		return r.cost(c)
	}
	return 0
}

func reserveCost(c *core.Ctx) int64 {
	if r, err := parseReserve(c); err == nil {
		return r.cost(c)
	}
	return 0
}

func (r request) cost(c *core.Ctx) (cost int64) {
	f, ok := peek(c)
	l, items := f.layout, uint64(len(r.items))
	if !ok {
		var err error
		if l, err = r.layout(); err != nil {
			return 0
		}
		cost = int64(l.last().bytes)
	}
	// Each round adds a sub-filter that the items may need. Beyond a few, assume a long command.
	for round := 0; l.last().items+items > l.last().capacity; round++ {
		s, err := l.next()
		if err != nil {
			break
		}
		if round == 8 {
			return cost + itemsCost(r.items, maxFilters)
		}
		items -= l.last().capacity - min(l.last().items, l.last().capacity)
		l, cost = l.with(s), cost+int64(s.bytes)
	}
	return cost + itemsCost(r.items, l.probesPerItem())
}

func loadChunkCost(c *core.Ctx) int64 {
	cost := int64(len(c.Args[3]))
	if l := layout(c.Args[3]); string(c.Args[2]) == "1" && l.check() == nil {
		cost += int64(l.totals().bytes)
		if old, ok := peek(c); ok {
			cost += int64(old.pageCount()) * probeCost
		}
	}
	return cost
}

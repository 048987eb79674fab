package array

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/object"
	"clusternode/resp"
)

// Rough costs in nanoseconds.
const (
	elementCost   = 50
	argumentCost  = 200
	predicateCost = 50   // for each element
	regexpCost    = 100  // for each element
	compileCost   = 5000 // for each byte of a regular expression
)

// peek returns the command's array.
func peek(c *core.Ctx) view {
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || datatype.Of(e.Type(), e.Value()) != Type {
		return view{}
	}
	return viewOf(datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value()))
}

// width is the average length of the elements of a large array, with their overhead.
func (a *view) width() int64 {
	if !a.large {
		return 0
	}
	return int64(uint64(a.tree.Bytes()) / a.count)
}

// indexesIn is the number of indexes in the span of two arguments, or 0 if they are invalid.
func indexesIn(args [][]byte) uint64 {
	start, ok1 := parseBound(args[0])
	end, ok2 := parseBound(args[1])
	if s := spanOf(start, end); ok1 && ok2 {
		return s.hi - s.lo + 1
	}
	return 0
}

// elementsIn is an upper bound of the elements in the span of two arguments. In a sparse array, the number of
// indexes is far too high, so it counts the elements of a limited number of chunks.
func (a *view) elementsIn(args [][]byte) uint64 {
	const fewIndexes, maxChunks = 2000, 256
	bound := min(indexesIn(args), a.count)
	if !a.large || bound <= fewIndexes {
		return bound
	}
	start, _ := parseBound(args[0])
	end, _ := parseBound(args[1])
	s, n := spanOf(start, end), uint64(0)
	var at object.Cursor
	a.locate(s.lo, &at)
	for range maxChunks {
		if at.Valid() {
			n += uint64(chunk(a.tree.Cell(&at)).len())
		}
		if a.limit(&at) >= s.hi {
			return min(n, bound)
		}
		a.tree.Next(&at)
	}
	return bound
}

// visitCost is the cost of visiting at most n elements.
func visitCost(c *core.Ctx, n uint64) int64 {
	a := peek(c)
	return int64(min(n, a.count)) * (elementCost + a.width()/4)
}

func argumentsCost(c *core.Ctx) int64 { return int64(len(c.Args)) * argumentCost }

func wholeCost(c *core.Ctx) int64 { return visitCost(c, maxIndex) }

func spanCost(c *core.Ctx) int64 {
	a := peek(c)
	return int64(a.elementsIn(c.Args[2:])) * (elementCost + a.width()/4)
}

func getRangeCost(c *core.Ctx) int64 {
	return spanCost(c) + int64(min(indexesIn(c.Args[2:]), maxRange))*5
}

func scanCost(c *core.Ctx) int64 {
	if len(c.Args) == 6 {
		limit, _ := resp.ParseInt(c.Args[5])
		return min(spanCost(c), visitCost(c, uint64(limit)))
	}
	return spanCost(c)
}

func lastItemsCost(c *core.Ctx) int64 {
	n, _ := resp.ParseInt(c.Args[2])
	a := peek(c)
	return visitCost(c, uint64(max(n, 0))) + int64(min(uint64(max(n, 0)), a.length, maxLastItems))
}

func deleteRangeCost(c *core.Ctx) int64 {
	var n uint64
	for i := 2; i+1 < len(c.Args); i += 2 {
		n += min(indexesIn(c.Args[i:]), 1<<32)
	}
	return argumentsCost(c) + visitCost(c, n)
}

func ringCost(c *core.Ctx) int64 {
	size, _ := resp.ParseInt(c.Args[2])
	if a := peek(c); a.needsResize(uint64(size)) {
		return argumentsCost(c) + 2*wholeCost(c)
	}
	return argumentsCost(c)
}

func grepCost(c *core.Ctx) int64 {
	a := peek(c)
	n, width := float64(a.elementsIn(c.Args[2:])), a.width()
	cost := 0.0
	for i := 4; i+1 < len(c.Args); i++ {
		// A pattern may be tried at each byte of an element.
		switch length := float64(len(c.Args[i+1])); {
		case is(c.Args[i], "re"):
			cost += length*compileCost + n*(regexpCost+10*length*float64(width))
		case is(c.Args[i], "glob"):
			cost += n * (predicateCost + length*float64(width))
		default:
			cost += n * float64(predicateCost+width)
		}
	}
	return int64(min(cost, 1e15))
}

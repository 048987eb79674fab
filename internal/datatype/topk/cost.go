package topk

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
)

// Costs are in nanoseconds.

func reserveCost(c *core.Ctx) int64 {
	if d, _, err := parseReserve(c.Args[2:]); err == nil {
		return int64(d.emptySize())
	}
	return 0
}

func itemsCost(c *core.Ctx) int64 { return countingCost(c, 0) }

func incrByCost(c *core.Ctx) int64 {
	var increments int64
	for args := c.Args[2:]; len(args) > 1; args = args[2:] {
		n, _ := incrementOf(args[:2]) // 0 after an error
		increments += int64(n)
	}
	return countingCost(c, increments)
}

func countingCost(c *core.Ctx, increments int64) int64 {
	v, ok := sketch.Peek(c, 0, Type)
	if !ok {
		return 0
	}
	t := view(v)
	return int64(t.depth)*(sketch.HashCost(c)+2*increments) + int64(t.k)*int64(len(c.Args)-2)
}

func listCost(c *core.Ctx) int64 {
	v, ok := sketch.Peek(c, 0, Type)
	if !ok {
		return 0
	}
	t := view(v)
	return 100*int64(t.k) + int64(t.textUsed())
}

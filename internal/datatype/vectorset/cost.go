package vectorset

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// Estimates in nanoseconds.
const (
	nanosPerName   = 200
	nanosPerNumber = 100 // to parse or print
)

func (s *set) nanosPerDistance() int64 { return 30 + int64(s.padded)/8 }

// visits estimates the distances that a search computes if it expands so many elements.
func (s *set) visits(expanded int) int64 {
	return min(int64(s.len()), min(int64(expanded), int64(s.len()))*int64(s.m))
}

func costOfAdd(c *core.Ctx) int64 {
	a, problem := parseAddition(c.Args)
	if problem != "" {
		return 0
	}
	cost := int64(len(c.Args))*nanosPerNumber + 2*int64(a.dim)*int64(a.inputDim)
	if s := peekSet(c); s != nil {
		cost += s.visits(a.ef)*s.nanosPerDistance() + s.costOfRelinking()
	}
	return cost
}

func (s *set) costOfRelinking() int64 {
	neighbors := int64(min(s.capacity(0), s.len()))
	return neighbors * (neighbors + min(neighbors, mendedTogether)/2*s.nanosPerDistance())
}

func costOfRemove(c *core.Ctx) int64 {
	if s := peekSet(c); s != nil {
		return s.costOfRelinking()
	}
	return 0
}

func costOfChunk(c *core.Ctx) int64 { return int64(len(c.Args[3])) * 20 }

func costOfSearch(c *core.Ctx) int64 {
	s := peekSet(c)
	if s == nil {
		return 0
	}
	options, cost := c.Args[4:], int64(len(c.Args))*nanosPerNumber+int64(s.dim)*int64(s.inputDim)
	if _, rest, ok := cutVector(c.Args[2:]); ok {
		options = rest
	}
	q, _ := parseQuery(options)
	visits, each := s.visits(q.ef), s.nanosPerDistance()
	if q.filter != nil {
		visits = s.visits(max(q.ef, q.filterEF))
		each += 500 + min(int64(len(q.filter)), 1<<20)*5
	}
	if q.exact {
		visits = int64(s.len())
	}
	return cost + visits*each + int64(min(q.count, s.len()))*nanosPerName
}

func costOfEmbedding(c *core.Ctx) int64 {
	if s := peekSet(c); s != nil {
		return int64(s.dim) * nanosPerNumber
	}
	return 0
}

func costOfRandom(c *core.Ctx) int64 {
	s := peekSet(c)
	if s == nil || len(c.Args) != 3 {
		return 0
	}
	count, _ := resp.ParseInt(c.Args[2])
	return max(min(count, int64(s.len())), -max(count, -maxRandomReply)) * nanosPerName
}

func costOfRange(c *core.Ctx) int64 {
	s := peekSet(c)
	if s == nil {
		return 0
	}
	count := int64(s.len())
	if limit, ok := resp.ParseInt(c.Args[len(c.Args)-1]); ok && limit >= 0 {
		count = min(count, limit)
	}
	return count * nanosPerName / 4
}

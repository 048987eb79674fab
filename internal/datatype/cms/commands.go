package cms

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

// Family has the CMS.* commands.
var Family = &core.Family{
	Group: "module", Category: "cms", Module: "bf",
	Specs: []*core.Spec{
		{Name: "cms.initbydim", Arity: 4, Flags: sketch.Writes | core.Fast, Keys: sketch.InsertsKey, Cost: sizing(byDim).cost, Handler: sizing(byDim).create},
		{Name: "cms.initbyprob", Arity: 4, Flags: sketch.Writes | core.Fast, Keys: sketch.InsertsKey, Cost: sizing(byProb).cost, Handler: sizing(byProb).create},
		{Name: "cms.incrby", Arity: -4, Flags: sketch.Writes, Keys: sketch.CountsInKey, Cost: itemsCost, Handler: incrBy},
		{Name: "cms.query", Arity: -3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: itemsCost, Handler: query},
		{Name: "cms.merge", Arity: -4, Flags: sketch.Writes, Keys: sketch.MergesKeys, Cost: mergeCost, Handler: merge},
		{Name: "cms.info", Arity: 2, Flags: sketch.Reads | core.Fast, Keys: sketch.ReadsKey, Handler: info},
	},
	Docs: map[string]core.Doc{
		"cms.initbydim":  {Since: "2.0.0", Complexity: perCounter, Summary: "Creates a count-min sketch with given dimensions.", Args: "key:key0 width:int depth:int"},
		"cms.initbyprob": {Since: "2.0.0", Complexity: perCounter, Summary: "Creates a count-min sketch with given tolerances.", Args: "key:key0 error:dbl probability:dbl"},
		"cms.incrby":     {Since: "2.0.0", Complexity: perItem, Summary: "Increases the counts of items.", Args: "key:key0 items{item increment:int}..."},
		"cms.query":      {Since: "2.0.0", Complexity: perItem, Summary: "Estimates the counts of items.", Args: "key:key0 item..."},
		"cms.merge": {Since: "2.0.0", Complexity: perCounter, Summary: "Replaces a count-min sketch with a weighted sum of sketches.",
			Args: "destination:key0 numkeys:int source:key1... [WEIGHTS=weight:int...]"},
		"cms.info": {Since: "2.0.0", Summary: "The dimensions and total count of a count-min sketch.", Args: "key:key0"},
	},
}

const (
	perItem    = "O(D) for each item, D the depth"
	perCounter = "O(N), N the counters"
	errMissing = "CMS: key does not exist"
)

// sizing derives the dimensions of a new sketch from two arguments.
type sizing func(a, b []byte) (width, depth int64, err error)

func byDim(a, b []byte) (width, depth int64, err error) {
	width, ok := resp.ParseInt(a)
	if !ok || width < 1 {
		return 0, 0, errtext.Wording("CMS: invalid width")
	}
	if depth, ok = resp.ParseInt(b); !ok || depth < 1 {
		return 0, 0, errtext.Wording("CMS: invalid depth")
	}
	return width, depth, nil
}

func byProb(a, b []byte) (width, depth int64, err error) {
	excess, ok := sketch.ParseFloat(a)
	if !ok || excess <= 0 || excess >= 1 {
		return 0, 0, errtext.Wording("CMS: invalid overestimation value")
	}
	probability, ok := sketch.ParseFloat(b)
	if !ok || probability <= 0 || probability >= 1 {
		return 0, 0, errtext.Wording("CMS: invalid prob value")
	}
	_, exponent := math.Frexp(probability) // each row halves the probability
	return int64(min(math.Ceil(2/excess), float64(sketch.MaxSize))), int64(1 - exponent), nil
}

func (s sizing) cost(c *core.Ctx) int64 {
	width, depth, _ := s(c.Args[2], c.Args[3]) // both are 0 after an error
	return int64(sketch.Size(width, depth, counterSize))
}

func (s sizing) create(c *core.Ctx) {
	width, depth, err := s(c.Args[2], c.Args[3])
	size := sketch.Size(width, depth, counterSize)
	switch {
	case core.Touched(c, &c.Keys[0]).Exists():
		c.W.Error("CMS: key already exists")
	case err != nil:
		sketch.Fail(c, err)
	case size > sketch.MaxSize:
		c.W.Error("CMS: invalid init arguments")
	default:
		if _, ok := sketch.Create(c, Type, newHead(int(width), int(depth), 0), size); ok {
			sketch.Done(c)
		}
	}
}

func itemsCost(c *core.Ctx) int64 {
	v, ok := sketch.Peek(c, 0, Type)
	if !ok {
		return 0
	}
	m := view(v)
	return int64(m.depth()) * sketch.HashCost(c)
}

func incrBy(c *core.Ctx) {
	if len(c.Args)%2 != 0 {
		sketch.Fail(c, sketch.WrongArity(c))
		return
	}
	b, ok := sketch.Open(c, Type, errMissing)
	if !ok {
		return
	}
	m, pairs := view(sketch.ValueOf(b)), c.Args[2:]
	if err := m.prepare(pairs); err != nil {
		sketch.Fail(c, err)
		return
	}
	c.W.Array(len(pairs) / 2)
	for ; len(pairs) > 0; pairs = pairs[2:] {
		increment, _ := resp.ParseInt(pairs[1])
		if n := m.add(pairs[0], uint64(increment)); n < math.MaxUint32 || sketch.Replayed(c) {
			c.W.Int(int64(n))
		} else {
			c.W.Error("CMS: INCRBY overflow")
		}
	}
	c.Changed(&c.Keys[0])
}

// prepare does all of CMS.INCRBY that can fail.
func (m *matrix) prepare(pairs [][]byte) (err error) {
	for ; len(pairs) > 0 && err == nil; pairs = pairs[2:] {
		switch n, ok := resp.ParseInt(pairs[1]); {
		case !ok:
			err = errtext.Wording("CMS: Cannot parse number")
		case n < 0:
			err = errtext.Wording("CMS: Number cannot be negative")
		case m.Shared():
			err = m.own(pairs[0])
		}
	}
	return err
}

func query(c *core.Ctx) {
	if v, ok := sketch.Read(c, 0, Type, errMissing); ok {
		m := view(v)
		c.W.Array(len(c.Args) - 2)
		for _, item := range c.Args[2:] {
			c.W.Int(int64(m.estimate(item)))
		}
	}
}

func info(c *core.Ctx) {
	if v, ok := sketch.Read(c, 0, Type, errMissing); ok {
		m := view(v)
		c.W.Map(3)
		sketch.Field(c, "width", m.width())
		sketch.Field(c, "depth", m.depth())
		sketch.Field(c, "count", m.total())
	}
}

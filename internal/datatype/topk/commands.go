package topk

import (
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

// Family has the TOPK.* commands.
var Family = &core.Family{
	Group: "module", Category: "topk", Module: "bf",
	Specs: []*core.Spec{
		{Name: "topk.reserve", Arity: -3, Flags: sketch.Writes | core.Fast, Keys: sketch.InsertsKey, Cost: reserveCost, Handler: reserve},
		{Name: "topk.add", Arity: -3, Flags: sketch.Writes, Keys: sketch.CountsInKey, Cost: itemsCost, Handler: add},
		{Name: "topk.incrby", Arity: -4, Flags: sketch.Writes, Keys: sketch.CountsInKey, Cost: incrByCost, Handler: incrBy},
		{Name: "topk.query", Arity: -3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: itemsCost, Handler: query},
		{Name: "topk.count", Arity: -3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: itemsCost, Handler: count},
		{Name: "topk.list", Arity: -2, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: listCost, Handler: list},
		{Name: "topk.info", Arity: 2, Flags: sketch.Reads | core.Fast, Keys: sketch.ReadsKey, Handler: info},
	},
	Docs: map[string]core.Doc{
		"topk.reserve": {Since: "2.0.0", Complexity: "O(K + N), N the buckets", Summary: "Creates an empty top-k sketch.",
			Args: "key:key0 topk:int [params{width:int depth:int decay:dbl}]"},
		"topk.add": {Since: "2.0.0", Complexity: perItem, Summary: "Counts items, and returns those that leave the top k.", Args: "key:key0 item..."},
		"topk.incrby": {Since: "2.0.0", Complexity: "O(K + D*I) for each item, D the depth, I the increment",
			Summary: "Increases the counts of items, and returns those that leave the top k.", Args: "key:key0 items{item increment:int}..."},
		"topk.query": {Since: "2.0.0", Complexity: "O(K) for each item", Summary: "Checks which items are among the top k.", Args: "key:key0 item..."},
		"topk.count": {Since: "2.0.0", Complexity: perItem, Summary: "Estimates the counts of items.", Args: "key:key0 item..."},
		"topk.list":  {Since: "2.0.0", Complexity: "O(K log K)", Summary: "The top k items, by descending count.", Args: "key:key0 [WITHCOUNT]"},
		"topk.info":  {Since: "2.0.0", Summary: "The parameters of a top-k sketch.", Args: "key:key0"},
	},
}

const (
	perItem      = "O(K + D) for each item, D the depth"
	maxIncrement = 100_000

	errMissing = "TopK: key does not exist"
	// errIncrement has the spacing of Redis.
	errIncrement = "TopK: increment must be an integer greater or equal to 0                            and smaller or equal to 100,000"
)

// parseReserve takes k, which width, depth and decay may follow.
func parseReserve(args [][]byte) (d dimensions, decay float64, err error) {
	sizes := [...]int{0, 8, 7}
	for i, name := range []string{"k", "width", "depth"}[:min(len(args), len(sizes))] {
		n, ok := resp.ParseInt(args[i])
		if !ok || n < 1 || n > math.MaxUint32 {
			return d, 0, errtext.Wording("TopK: invalid " + name)
		}
		sizes[i] = sketch.Size(n)
	}
	d, decay = dimensions{sizes[0], sizes[1], sizes[2]}, 0.9
	if len(args) > len(sizes) {
		var ok bool
		if decay, ok = sketch.ParseFloat(args[3]); !ok || decay <= 0 || decay > 1 {
			return d, 0, errtext.Wording("TopK: invalid decay value. must be '<= 1' & '> 0'")
		}
	}
	if d.emptySize() > sketch.MaxSize {
		return d, 0, errtext.Wording("ERR the top-k sketch would exceed its size limit of 4 GiB")
	}
	return d, decay, nil
}

func reserve(c *core.Ctx) {
	switch d, decay, err := parseReserve(c.Args[2:]); {
	case len(c.Args) != 3 && len(c.Args) != 6:
		sketch.Fail(c, sketch.WrongArity(c))
	case core.Touched(c, &c.Keys[0]).Exists():
		c.W.Error("TopK: key already exists")
	case err != nil:
		sketch.Fail(c, err)
	default:
		if _, ok := sketch.Create(c, Type, d.head(decay), d.emptySize()); ok {
			sketch.Done(c)
		}
	}
}

func add(c *core.Ctx) { addItems(c, 1) }

func incrBy(c *core.Ctx) {
	if len(c.Args)%2 != 0 {
		sketch.Fail(c, sketch.WrongArity(c))
		return
	}
	addItems(c, 2)
}

// incrementOf takes an item, which an increment may follow.
func incrementOf(args [][]byte) (uint32, error) {
	if len(args) == 1 {
		return 1, nil
	}
	n, ok := resp.ParseInt(args[1])
	if !ok || n < 0 || n > maxIncrement {
		return 0, errtext.Wording(errIncrement)
	}
	return uint32(n), nil
}

// addItems takes step arguments for each item. It stops at the first error, which it replies for all remaining items.
// The earlier items stay counted, as in Redis.
func addItems(c *core.Ctx, step int) {
	b, ok := sketch.Open(c, Type, errMissing)
	if !ok {
		return
	}
	t, args := view(sketch.ValueOf(b)), c.Args[2:]
	c.W.Array(len(args) / step)
	buf := slices.Grow(c.Scratch(), 256)
	for ; len(args) > 0; args = args[step:] {
		var expelled []byte
		increment, err := incrementOf(args[:step])
		if err == nil {
			expelled, err = t.add(b, args[0], increment, buf)
		}
		if err != nil {
			refuse(c, err, len(args)/step)
			c.Rewrite(c.Args[:len(c.Args)-len(args)]...)
			break
		}
		if expelled == nil {
			c.W.Null()
		} else {
			c.W.Bulk(expelled)
		}
	}
	c.KeepScratch(buf)
	if len(args) < len(c.Args)-2 {
		c.Changed(&c.Keys[0])
	}
}

func refuse(c *core.Ctx, err error, items int) {
	for range items {
		if sketch.Replayed(c) && err == errtext.Wording(errIncrement) { // Redis replicates what it has refused too
			c.W.Null()
		} else {
			sketch.Fail(c, err)
		}
	}
}

func query(c *core.Ctx) {
	if v, ok := sketch.Read(c, 0, Type, errMissing); ok {
		t := view(v)
		c.W.Array(len(c.Args) - 2)
		for _, item := range c.Args[2:] {
			c.W.Bool(t.find(item, fingerprintOf(item)) >= 0)
		}
	}
}

func count(c *core.Ctx) {
	if v, ok := sketch.Read(c, 0, Type, errMissing); ok {
		t := view(v)
		c.W.Array(len(c.Args) - 2)
		for _, item := range c.Args[2:] {
			c.W.Int(int64(t.count(item)))
		}
	}
}

func list(c *core.Ctx) {
	const keyword = "withcount" // Redis accepts any prefix
	withCount := len(c.Args) == 3
	switch {
	case len(c.Args) > 3:
		sketch.Fail(c, sketch.WrongArity(c))
		return
	case withCount && !sketch.Is(c.Args[2], keyword[:min(len(keyword), len(c.Args[2]))]):
		c.W.Error("WITHCOUNT keyword expected")
		return
	}
	v, ok := sketch.Read(c, 0, Type, errMissing)
	if !ok {
		return
	}
	t := view(v)
	order := make([]uint64, 0, 128) // by descending count, then by position
	for i := range t.k {
		if n := t.countAt(i); n > 0 {
			order = append(order, uint64(^n)<<32|uint64(i))
		}
	}
	slices.Sort(order)
	c.W.Array(len(order) * (len(c.Args) - 1))
	for _, o := range order {
		e := t.entry(int(uint32(o)))
		c.W.Bulk(t.item(e))
		if withCount {
			c.W.Int(int64(e.count))
		}
	}
}

func info(c *core.Ctx) {
	if v, ok := sketch.Read(c, 0, Type, errMissing); ok {
		t := view(v)
		c.W.Map(4)
		sketch.Field(c, "k", t.k)
		sketch.Field(c, "width", t.width)
		sketch.Field(c, "depth", t.depth)
		c.W.SimpleString("decay")
		c.W.Double(t.decay())
	}
}

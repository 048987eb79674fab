package cuckoo

import (
	"fmt"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
)

var deletesInKey = []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}

// Family has the CF.* commands.
var Family = &core.Family{
	Group: "module", Category: "cuckoo", Module: "bf",
	Specs: []*core.Spec{
		{Name: "cf.reserve", Arity: -3, Flags: sketch.Writes | core.Fast, Keys: sketch.InsertsKey, Cost: reserveCost, Handler: reserve},
		{Name: "cf.add", Arity: 3, Flags: sketch.Writes, Keys: sketch.InsertsKey, Cost: addCost, Handler: adding{}.run},
		{Name: "cf.addnx", Arity: 3, Flags: sketch.Writes, Keys: sketch.InsertsKey, Cost: addCost, Handler: adding{unique: true}.run},
		{Name: "cf.insert", Arity: -4, Flags: sketch.Writes, Keys: sketch.InsertsKey, Cost: addCost, Handler: adding{many: true}.run},
		{Name: "cf.insertnx", Arity: -4, Flags: sketch.Writes, Keys: sketch.InsertsKey, Cost: addCost, Handler: adding{many: true, unique: true}.run},
		{Name: "cf.del", Arity: 3, Flags: core.Write, Keys: deletesInKey, Cost: delCost, Handler: del},
		{Name: "cf.compact", Arity: 2, Flags: core.Write, Keys: sketch.UpdatesKey, Cost: compactCost, Handler: compact},
		{Name: "cf.exists", Arity: 3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: lookupCost, Handler: exists},
		{Name: "cf.mexists", Arity: -3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: lookupCost, Handler: mexists},
		{Name: "cf.count", Arity: 3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: lookupCost, Handler: count},
		{Name: "cf.info", Arity: 2, Flags: sketch.Reads | core.Fast, Keys: sketch.ReadsKey, Handler: info},
		{Name: "cf.debug", Arity: 2, Flags: sketch.Reads, Keys: sketch.ReadsKey, Handler: debug},
		{Name: "cf.scandump", Arity: 3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Handler: scanDump},
		{Name: "cf.loadchunk", Arity: 4, Flags: sketch.Writes, Keys: sketch.UpdatesKey, Cost: loadChunkCost, Handler: loadChunk},
	},
	Docs: map[string]core.Doc{
		"cf.reserve": {Since: "1.0.0", Complexity: perSlot, Summary: "Creates an empty cuckoo filter.",
			Args: "key:key0 capacity:int [BUCKETSIZE=bucketsize:int] [MAXITERATIONS=maxiterations:int] [EXPANSION=expansion:int]"},
		"cf.add":       {Since: "1.0.0", Complexity: perItem, Summary: "Adds an item to a cuckoo filter.", Args: "key:key0 item"},
		"cf.addnx":     {Since: "1.0.0", Complexity: perItem, Summary: "Adds an item that a cuckoo filter does not have.", Args: "key:key0 item"},
		"cf.insert":    {Since: "1.0.0", Complexity: perItem, Summary: "Adds items to a cuckoo filter.", Args: insertArgs},
		"cf.insertnx":  {Since: "1.0.0", Complexity: perItem, Summary: "Adds the items that a cuckoo filter does not have.", Args: insertArgs},
		"cf.del":       {Since: "1.0.0", Complexity: perItem, Summary: "Deletes one occurrence of an item from a cuckoo filter.", Args: "key:key0 item"},
		"cf.compact":   {Since: "1.0.0", Complexity: perSlot, Summary: "Moves items to earlier sub-filters and frees empty ones.", Args: "key:key0"},
		"cf.exists":    {Since: "1.0.0", Complexity: perItem, Summary: "Checks whether a cuckoo filter may have an item.", Args: "key:key0 item"},
		"cf.mexists":   {Since: "1.0.0", Complexity: perItem, Summary: "Checks which items a cuckoo filter may have.", Args: "key:key0 item..."},
		"cf.count":     {Since: "1.0.0", Complexity: perItem, Summary: "Estimates how often a cuckoo filter has an item.", Args: "key:key0 item"},
		"cf.info":      {Since: "1.0.0", Summary: "The parameters and size of a cuckoo filter.", Args: "key:key0"},
		"cf.debug":     {Since: "1.0.0", Summary: "Describes a cuckoo filter in one line.", Args: "key:key0"},
		"cf.scandump":  {Since: "1.0.0", Complexity: "O(N), N the size of the chunk", Summary: "The next chunk of a cuckoo filter.", Args: "key:key0 iterator:int"},
		"cf.loadchunk": {Since: "1.0.0", Complexity: perSlot, Summary: "Restores a chunk from CF.SCANDUMP.", Args: "key:key0 iterator:int data"},
	},
}

const (
	perItem    = "O(K) for each item, K the sub-filters"
	perSlot    = "O(N), N the capacity"
	insertArgs = "key:key0 [CAPACITY=capacity:int] [NOCREATE] ITEMS item..."
	errMissing = "ERR not found"
)

// lookup treats a key of another type as missing, as Redis does.
func (f *filter) lookup(c *core.Ctx) bool {
	v, ok := sketch.In(&c.Keys[0], c.Read(&c.Keys[0]), Type)
	if ok {
		f.View(v, headSize)
	}
	return ok
}

func exists(c *core.Ctx) {
	var f filter
	ok := f.lookup(c)
	for _, item := range c.Args[2:] {
		c.W.Bool(ok && f.has(probeOf(item)))
	}
}

func mexists(c *core.Ctx) {
	c.W.Array(len(c.Args) - 2)
	exists(c)
}

func count(c *core.Ctx) {
	var f filter
	if f.lookup(c) {
		c.W.Int(int64(f.count(probeOf(c.Args[2]))))
	} else {
		c.W.Int(0)
	}
}

func info(c *core.Ctx) {
	v, ok := sketch.Read(c, 0, Type, errMissing)
	if !ok {
		return
	}
	h := header(view(v).Head)
	c.W.Map(8)
	sketch.Field(c, "Size", h.size()+40+16*h.filters()) // with Redis' overhead
	sketch.Field(c, "Number of buckets", h.buckets())
	sketch.Field(c, "Number of filters", h.filters())
	sketch.Field(c, "Number of items inserted", h.items())
	sketch.Field(c, "Number of items deleted", h.deletions())
	sketch.Field(c, "Bucket size", h.bucketSize())
	sketch.Field(c, "Expansion rate", h.expansion())
	sketch.Field(c, "Max iterations", h.iterations())
}

func debug(c *core.Ctx) {
	if v, ok := sketch.Read(c, 0, Type, errMissing); ok {
		h := header(view(v).Head)
		c.W.BulkString(fmt.Sprintf("bktsize:%d buckets:%d items:%d deletes:%d filters:%d max_iterations:%d expansion:%d",
			h.bucketSize(), h.buckets(), h.items(), h.deletions(), h.filters(), h.iterations(), h.expansion()))
	}
}

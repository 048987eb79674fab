package bloom

import "clusternode/internal/command/core"

var (
	readsKey   = []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}
	insertsKey = []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}
	updatesKey = []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}
)

const (
	reads  = core.ReadOnly
	writes = core.Write | core.DenyOOM
)

// Family has the BF.* commands.
var Family = &core.Family{
	Group: "module", Category: "bloom", Module: "bf", ModuleVersion: 80800,
	Specs: []*core.Spec{
		{Name: "bf.reserve", Arity: -4, Flags: writes | core.Fast, Keys: insertsKey, Cost: reserveCost, Handler: reserve},
		{Name: "bf.add", Arity: 3, Flags: writes, Keys: insertsKey, Cost: addCost, Handler: add},
		{Name: "bf.madd", Arity: -3, Flags: writes, Keys: insertsKey, Cost: addCost, Handler: madd},
		{Name: "bf.insert", Arity: -4, Flags: writes, Keys: insertsKey, Cost: insertCost, Handler: insert},
		{Name: "bf.exists", Arity: 3, Flags: reads, Keys: readsKey, Cost: existsCost, Handler: exists},
		{Name: "bf.mexists", Arity: -3, Flags: reads, Keys: readsKey, Cost: existsCost, Handler: mexists},
		{Name: "bf.card", Arity: 2, Flags: reads | core.Fast, Keys: readsKey, Handler: card},
		{Name: "bf.info", Arity: -2, Flags: reads | core.Fast, Keys: readsKey, Handler: info},
		{Name: "bf.debug", Arity: 2, Flags: reads, Keys: readsKey, Handler: debug},
		{Name: "bf.scandump", Arity: 3, Flags: reads, Keys: readsKey, Handler: scanDump},
		{Name: "bf.loadchunk", Arity: 4, Flags: writes, Keys: updatesKey, Cost: loadChunkCost, Handler: loadChunk},
	},
	Docs: map[string]core.Doc{
		"bf.reserve": {Since: "1.0.0", Complexity: "O(N), N the capacity", Summary: "Creates an empty Bloom filter.",
			Args: "key:key0 error_rate:dbl capacity:int [EXPANSION=expansion:int] [NONSCALING]"},
		"bf.add":  {Since: "1.0.0", Complexity: perItem, Summary: "Adds an item to a Bloom filter.", Args: "key:key0 item"},
		"bf.madd": {Since: "1.0.0", Complexity: perItem, Summary: "Adds items to a Bloom filter.", Args: "key:key0 item..."},
		"bf.insert": {Since: "1.0.0", Complexity: perItem, Summary: "Adds items to a Bloom filter, with parameters for creating it.",
			Args: "key:key0 [CAPACITY=capacity:int] [ERROR=error:dbl] [EXPANSION=expansion:int] [NOCREATE] [NONSCALING] " +
				"[TIGHTENING=ratio:dbl] [SEED=seed] ITEMS item..."},
		"bf.exists":  {Since: "1.0.0", Complexity: perItem, Summary: "Checks whether a Bloom filter may have an item.", Args: "key:key0 item"},
		"bf.mexists": {Since: "1.0.0", Complexity: perItem, Summary: "Checks which items a Bloom filter may have.", Args: "key:key0 item..."},
		"bf.card":    {Since: "2.4.4", Summary: "The number of items that were added to a Bloom filter.", Args: "key:key0"},
		"bf.info": {Since: "1.0.0", Summary: "The parameters and size of a Bloom filter.",
			Args: "key:key0 [field(CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION)]"},
		"bf.debug":     {Since: "1.0.0", Complexity: "O(N), N the sub-filters", Summary: "Describes the sub-filters of a Bloom filter.", Args: "key:key0"},
		"bf.scandump":  {Since: "1.0.0", Complexity: "O(N), N the size of the chunk", Summary: "The next chunk of a Bloom filter.", Args: "key:key0 iterator:int"},
		"bf.loadchunk": {Since: "1.0.0", Complexity: "O(N), N the capacity", Summary: "Restores a chunk from BF.SCANDUMP.", Args: "key:key0 iterator:int data"},
	},
}

const perItem = "O(K) for each item, K the hash functions"

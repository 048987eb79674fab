package array

import "clusternode/internal/command/core"

const (
	fastRead  = core.ReadOnly | core.Fast
	fastWrite = core.Write | core.DenyOOM | core.Fast
)

var (
	reads   = []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}
	updates = []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}
	deletes = []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}
)

// Family has the commands of arrays.
var Family = &core.Family{
	Group: "array", Category: "array",
	Specs: []*core.Spec{
		{Name: "arcount", Arity: 2, Flags: fastRead, Keys: reads, Handler: arcount},
		{Name: "ardel", Arity: -3, Flags: core.Write | core.Fast, Keys: deletes, Handler: ardel, Cost: argumentsCost},
		{Name: "ardelrange", Arity: -4, Flags: core.Write, Keys: deletes, Handler: ardelrange, Cost: deleteRangeCost},
		{Name: "arget", Arity: 3, Flags: fastRead, Keys: reads, Handler: arget},
		{Name: "argetrange", Arity: 4, Flags: core.ReadOnly, Keys: reads, Handler: argetrange, Cost: getRangeCost},
		{Name: "argrep", Arity: -6, Flags: core.ReadOnly, Keys: reads, Handler: argrep, Cost: grepCost},
		{Name: "arinfo", Arity: -2, Flags: core.ReadOnly, Keys: reads, Handler: arinfo, Cost: wholeCost},
		{Name: "arinsert", Arity: -3, Flags: fastWrite, Keys: updates, Handler: arinsert, Cost: argumentsCost},
		{Name: "arlastitems", Arity: -3, Flags: core.ReadOnly, Keys: reads, Handler: arlastitems, Cost: lastItemsCost},
		{Name: "arlen", Arity: 2, Flags: fastRead, Keys: reads, Handler: arlen},
		{Name: "armget", Arity: -3, Flags: fastRead, Keys: reads, Handler: armget, Cost: argumentsCost},
		{Name: "armset", Arity: -4, Flags: fastWrite, Keys: updates, Handler: armset, Cost: argumentsCost},
		{Name: "arnext", Arity: 2, Flags: fastRead, Keys: reads, Handler: arnext},
		{Name: "arop", Arity: -5, Flags: core.ReadOnly, Keys: reads, Handler: arop, Cost: spanCost},
		{Name: "arring", Arity: -4, Flags: core.Write | core.DenyOOM, Keys: updates, Handler: arring, Cost: ringCost},
		{Name: "arscan", Arity: -4, Flags: core.ReadOnly, Keys: reads, Handler: arscan, Cost: scanCost},
		{Name: "arseek", Arity: 3, Flags: core.Write | core.Fast, Keys: updates, Handler: arseek},
		{Name: "arset", Arity: -4, Flags: fastWrite, Keys: updates, Handler: arset, Cost: argumentsCost},
	},
	Docs: map[string]core.Doc{
		"arcount":     doc("O(1)", "Counts the elements of an array.", ""),
		"ardel":       doc(perIndex, "Deletes the elements at some indexes.", "index:int..."),
		"ardelrange":  doc(perElement, "Deletes the elements in ranges of indexes.", "range{start:int end:int}..."),
		"arget":       doc("O(log N), N the elements", "Returns the element at an index.", "index:int"),
		"argetrange":  doc("O(log N + M), N the elements and M the indexes in the range", "Returns an element or a null for each index in a range.", "start:int end:int"),
		"argrep":      doc(perElement, "Finds the elements in a range that match strings or patterns.", grepArgs),
		"arinfo":      doc("O(N), N the elements", "Describes an array.", "[FULL]"),
		"arinsert":    doc(perIndex, "Sets elements at the cursor, and advances it.", "value..."),
		"arlastitems": doc(perElement, "Returns the elements before the cursor.", "count:int [REV]"),
		"arlen":       doc("O(1)", "Returns the highest index plus 1.", ""),
		"armget":      doc(perIndex, "Returns the elements at some indexes.", "index:int..."),
		"armset":      doc(perIndex, "Sets the elements at some indexes.", "data{index:int value}..."),
		"arnext":      doc("O(1)", "Returns the cursor.", ""),
		"arop":        doc(perElement, "Aggregates the elements in a range.", "start:int end:int operation(SUM|MIN|MAX|AND|OR|XOR|match{MATCH value}|USED)"),
		"arring":      doc(perIndex+"; O(N) if the size changes", "Adds elements to a ring buffer.", "size:int value..."),
		"arscan":      doc(perElement, "Returns the indexes and values of the elements in a range.", "start:int end:int [LIMIT=limit:int]"),
		"arseek":      doc("O(1)", "Moves the cursor.", "index:int"),
		"arset":       doc(perIndex, "Sets the elements at consecutive indexes.", "index:int value..."),
	},
}

const (
	perIndex   = "O(M log N), N the elements and M the arguments"
	perElement = "O(log N + M), N the elements and M those in the range"

	grepArgs = "start end predicate(exact{EXACT string}|match{MATCH string}|glob{GLOB pattern}|re{RE pattern})... " +
		"[options(AND|OR|LIMIT=limit:int|WITHVALUES|NOCASE)...]"
)

func doc(complexity, summary, args string) core.Doc {
	return core.Doc{Since: "8.8.0", Complexity: complexity, Summary: summary, Args: "key:key0 " + args}
}

package vectorset

import (
	"errors"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/object"
	"clusternode/resp"
)

// The limits and defaults are those of Redis, except maxMatrix.
const (
	maxDim    = 1 << 16
	maxMatrix = 1 << 25 // entries
	defaultM  = 16
	minM      = 4
	maxM      = 4096
	maxEF     = 1_000_000

	defaultBuildEF  = 200
	defaultSearchEF = 100
	defaultCount    = 10
)

var (
	reads  = []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}
	writes = []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}
)

const fastRead = core.ReadOnly | core.Fast

// Family has the commands of vector sets.
var Family = &core.Family{
	Group: "module", Module: "vectorset", ModuleVersion: 1,
	Specs: []*core.Spec{
		{Name: "vadd", Arity: -5, Flags: core.Write | core.DenyOOM, Keys: writes, Handler: vadd, Cost: costOfAdd},
		{Name: "vrem", Arity: 3, Flags: core.Write, Keys: writes, Handler: vrem, Cost: costOfRemove},
		{Name: "vsetattr", Arity: 4, Flags: core.Write | core.DenyOOM | core.Fast, Keys: writes, Handler: vsetattr},
		{Name: "vloadchunk", Arity: 4, Flags: core.Write | core.DenyOOM, Keys: writes, Handler: vloadchunk, Cost: costOfChunk},
		{Name: "vsim", Arity: -4, Flags: core.ReadOnly, Keys: reads, Handler: vsim, Cost: costOfSearch},
		{Name: "vcard", Arity: 2, Flags: fastRead, Keys: reads, Handler: vcard},
		{Name: "vdim", Arity: 2, Flags: fastRead, Keys: reads, Handler: vdim},
		{Name: "vinfo", Arity: 2, Flags: fastRead, Keys: reads, Handler: vinfo},
		{Name: "vemb", Arity: -3, Flags: fastRead, Keys: reads, Handler: vemb, Cost: costOfEmbedding},
		{Name: "vgetattr", Arity: 3, Flags: fastRead, Keys: reads, Handler: vgetattr},
		{Name: "vlinks", Arity: -3, Flags: fastRead, Keys: reads, Handler: vlinks, Cost: costOfRemove},
		{Name: "vismember", Arity: 3, Flags: core.ReadOnly, Keys: reads, Handler: vismember},
		{Name: "vrandmember", Arity: -2, Flags: core.ReadOnly, Keys: reads, Handler: vrandmember, Cost: costOfRandom},
		{Name: "vrange", Arity: -4, Flags: core.ReadOnly, Keys: reads, Handler: vrange, Cost: costOfRange},
	},
	Docs: map[string]core.Doc{
		"vadd": {Since: "8.0.0", Complexity: "O(log N), N the elements", Summary: "Adds an element to a vector set, or replaces its vector.",
			Args: "key:key0 [reduce{REDUCE=dim:int}] format(FP32|VALUES) vector element [CAS] [quant_type(NOQUANT|BIN|Q8)] " +
				"[EF=build-exploration-factor:int] [SETATTR=attributes] [M=numlinks:int]"},
		"vrem":       {Since: "8.0.0", Complexity: "O(log N), N the elements", Summary: "Removes an element from a vector set.", Args: "key:key0 element"},
		"vsetattr":   {Since: "8.0.0", Summary: "Sets or removes the JSON attributes of an element.", Args: "key:key0 element json"},
		"vloadchunk": {Since: "8.8.0", Complexity: "O(N), N the size of the chunk", Summary: "An internal command that restores a part of a large vector set.", Args: "key:key0 position:int data"},
		"vsim": {Since: "8.0.0", Complexity: "O(log N), N the elements", Summary: "Returns the elements that are most similar to a vector or an element.",
			Args: "key:key0 format(ELE|FP32|VALUES) vector_or_element [WITHSCORES] [WITHATTRIBS] [COUNT=count:int] [EPSILON=max_distance:dbl] " +
				"[EF=search-exploration-factor:int] [FILTER=expression] [FILTER-EF=max-filtering-effort:int] [TRUTH] [NOTHREAD]"},
		"vcard":       {Since: "8.0.0", Summary: "Returns the size of a vector set.", Args: "key:key0"},
		"vdim":        {Since: "8.0.0", Summary: "Returns the dimension of a vector set.", Args: "key:key0"},
		"vinfo":       {Since: "8.0.0", Summary: "Describes a vector set and its graph.", Args: "key:key0"},
		"vemb":        {Since: "8.0.0", Summary: "Returns the stored vector of an element.", Args: "key:key0 element [RAW]"},
		"vgetattr":    {Since: "8.0.0", Summary: "Returns the JSON attributes of an element.", Args: "key:key0 element"},
		"vlinks":      {Since: "8.0.0", Summary: "Returns an element's neighbors in each layer of the graph.", Args: "key:key0 element [WITHSCORES]"},
		"vismember":   {Since: "8.2.0", Summary: "Tells whether a vector set has an element.", Args: "key:key0 element"},
		"vrandmember": {Since: "8.0.0", Complexity: "O(N), N the count", Summary: "Returns random elements of a vector set.", Args: "key:key0 [count:int]"},
		"vrange":      {Since: "8.4.0", Complexity: "O(log N + M), M the elements returned", Summary: "Returns the elements whose names are in a range.", Args: "key:key0 start end [count:int]"},
	},
}

// readSet returns nil for a missing key. ok is false after an error was replied.
func readSet(c *core.Ctx) (s *set, ok bool) {
	v, exists, ok := c.ReadValue(&c.Keys[0], Type)
	if !ok || !exists {
		return nil, ok
	}
	return openValue(v), true
}

// openSet is readSet for a change.
func openSet(c *core.Ctx) (s *set, ok bool) {
	b, exists, ok := c.OpenValue(&c.Keys[0], Type)
	if !ok || !exists {
		return nil, ok
	}
	return openBody(b), true
}

// peekSet is for cost estimates. It returns nil unless the key is a vector set.
func peekSet(c *core.Ctx) *set {
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Type() != object.TypeRegistered || datatype.Of(e.Type(), e.Value()) != Type {
		return nil
	}
	return openValue(datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value()))
}

// create makes the command's key an empty set.
func create(c *core.Ctx, p parameters, matrix []byte) (s *set, ok bool) {
	b, ok := c.CreateValue(&c.Keys[0], Type, object.EncTrees, bodySize)
	if !ok {
		return nil, false
	}
	s, err := initialize(b, p, matrix)
	if err != nil {
		c.Remove(&c.Keys[0])
		replyError(c, err)
	}
	return s, err == nil
}

func replyError(c *core.Ctx, err error) {
	if errors.Is(err, object.ErrOOM) {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Error("ERR " + err.Error())
}

func replyWrongArity(c *core.Ctx) { c.W.Error(resp.WrongArity(strings.ToUpper(c.Spec.Name))) }

// lookup finds the element that the command's second argument names, in a set that may be nil.
func lookup(c *core.Ctx, s *set) (e element, found bool) {
	if s == nil {
		return 0, false
	}
	return s.find(c.Args[2])
}

package suggest

import (
	"fmt"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
	"clusternode/object"
	"clusternode/resp"
)

// Family has the FT.SUG* commands.
var Family = &core.Family{
	Group: "module", Category: "search", Module: "search",
	Specs: []*core.Spec{
		{Name: "ft.sugadd", Arity: -4, Flags: sketch.Writes, Keys: sketch.UpdatesKey, Handler: add},
		{Name: "ft.sugget", Arity: -3, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: costOfGet, Handler: get},
		{Name: "ft.sugdel", Arity: 3, Flags: core.Write, Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Handler: del},
		{Name: "ft.suglen", Arity: 2, Flags: sketch.Reads | core.Fast, Keys: sketch.ReadsKey, Handler: length},
	},
	Docs: map[string]core.Doc{
		"ft.sugadd": {Since: "1.0.0", Complexity: logarithmic, Summary: "Adds a suggestion to an autocomplete dictionary.",
			Args: "key:key0 string score:dbl [INCR] [PAYLOAD=payload]"},
		"ft.sugget": {Since: "1.0.0", Complexity: "O(log(N)+M), N the suggestions, M those that match", Summary: "The best suggestions for a prefix.",
			Args: "key:key0 prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [MAX=max:int]"},
		"ft.sugdel": {Since: "1.0.0", Complexity: logarithmic, Summary: "Deletes a suggestion.", Args: "key:key0 string"},
		"ft.suglen": {Since: "1.0.0", Summary: "The number of suggestions in an autocomplete dictionary.", Args: "key:key0"},
	},
}

const (
	logarithmic = "O(log(N)), N the suggestions"
	defaultMax  = 5

	errScore   = "ERR invalid score"
	errTooLong = "ERR a suggestion or prefix must not be longer than 65536 bytes"
)

// addition has the arguments of FT.SUGADD.
type addition struct {
	suggestion
	increment, setsPayload bool
}

func parseAddition(args [][]byte) (a addition, problem string) {
	weight, ok := sketch.ParseFloat(args[3])
	a.text, a.weight = args[2], float32(weight)
	switch {
	case len(a.text) > maxText:
		return a, errTooLong
	case !ok || !validWeight(a.weight):
		return a, errScore
	}
	for rest := args[4:]; len(rest) > 0; rest = rest[1:] {
		switch {
		case sketch.Is(rest[0], "INCR"):
			a.increment = true
		case sketch.Is(rest[0], "PAYLOAD") && len(rest) > 1:
			rest = rest[1:]
			a.payload, a.setsPayload = rest[0], true
		default:
			return a, resp.ErrSyntax
		}
	}
	return a, ""
}

func (a addition) apply(d *dictionary) (problem string) {
	old := d.get(a.text)
	if a.increment {
		a.weight += old.weight
	}
	if !a.setsPayload {
		a.payload = old.payload
	}
	if !validWeight(a.weight) {
		return errScore
	}
	if d.put(a.suggestion) != nil {
		return resp.ErrOOM
	}
	return ""
}

func add(c *core.Ctx) {
	a, problem := parseAddition(c.Args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	k := &c.Keys[0]
	b, exists, ok := c.OpenValue(k, Type)
	if ok && !exists {
		b, ok = c.CreateValue(k, Type, object.EncTrees, object.RootSize)
	}
	if !ok {
		return
	}
	d := open(b.Space(), b.Value())
	if problem := a.apply(d); problem != "" {
		if !exists {
			k.Part.Remove(k.Hash, k.Bytes)
		}
		c.W.Error(problem)
		return
	}
	c.W.Int(int64(d.Len()))
	c.Changed(k)
}

func del(c *core.Ctx) {
	k, text := &c.Keys[0], c.Args[2]
	b, exists, ok := c.OpenValue(k, Type)
	if !ok {
		return
	}
	if !exists || len(text) > maxText {
		c.W.Int(0)
		return
	}
	d := open(b.Space(), b.Value())
	switch at, found := d.seek(nameOf(text)); {
	case !found:
		c.W.Int(0)
	case d.Remove(&at) != nil:
		c.W.Error(resp.ErrOOM)
	default:
		if d.Len() == 0 {
			k.Part.Remove(k.Hash, k.Bytes)
		}
		c.Changed(k)
		c.W.Int(1)
	}
}

func length(c *core.Ctx) {
	switch v, exists, ok := c.ReadValue(&c.Keys[0], Type); {
	case !ok:
	case exists:
		c.W.Int(int64(open(v.Space, v.Body).Len()))
	default:
		c.W.Int(0)
	}
}

// lookup has the arguments of FT.SUGGET.
type lookup struct {
	prefix                  []byte
	limit                   int64
	fuzzy, scores, payloads bool
}

func parseLookup(args [][]byte) (l lookup, problem string) {
	l = lookup{prefix: args[2], limit: defaultMax}
	if len(l.prefix) > maxText {
		return l, errTooLong
	}
	for rest := args[3:]; len(rest) > 0; rest = rest[1:] {
		switch {
		case sketch.Is(rest[0], "FUZZY"):
			l.fuzzy = true
		case sketch.Is(rest[0], "WITHSCORES"):
			l.scores = true
		case sketch.Is(rest[0], "WITHPAYLOADS"):
			l.payloads = true
		case sketch.Is(rest[0], "MAX"):
			if rest = rest[1:]; len(rest) == 0 {
				return l, resp.ErrSyntax
			}
			var ok bool
			if l.limit, ok = resp.ParseInt(rest[0]); !ok || l.limit < 1 {
				return l, "ERR MAX must be an integer of at least 1"
			}
		default:
			return l, fmt.Sprintf("ERR FT.SUGGET does not support the argument '%.64s'", rest[0])
		}
	}
	return l, ""
}

// costOfGet assumes that every suggestion matches, at about a nanosecond for each byte.
func costOfGet(c *core.Ctx) int64 {
	if v, ok := sketch.Peek(c, 0, Type); ok {
		return int64(open(v.Space, v.Body).Bytes())
	}
	return 0
}

func get(c *core.Ctx) {
	l, problem := parseLookup(c.Args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	switch v, exists, ok := c.ReadValue(&c.Keys[0], Type); {
	case !ok:
	case exists:
		d := open(v.Space, v.Body)
		l.reply(c, d.complete(l.prefix, l.fuzzy, int(min(l.limit, int64(d.Len())))))
	default:
		c.W.Array(0)
	}
}

func (l *lookup) reply(c *core.Ctx, found []completion) {
	width := 1
	if l.scores {
		width++
	}
	if l.payloads {
		width++
	}
	c.W.Array(width * len(found))
	for _, s := range found {
		c.W.Bulk(s.text)
		if l.scores {
			c.W.Double(float64(s.score))
		}
		switch {
		case !l.payloads:
		case len(s.payload) == 0:
			c.W.Null()
		default:
			c.W.Bulk(s.payload)
		}
	}
}

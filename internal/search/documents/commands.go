package documents

import (
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	hashcmd "clusternode/internal/command/hash"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// Family has the commands whose handlers Handlers supplies.
var Family = &core.Family{
	Group: "search", Category: "search", Module: "search",
	Specs: []*core.Spec{
		{Name: "ft.add", Arity: -4, Flags: core.Write | core.DenyOOM, Traits: trait.Scoped, Cost: costOfAdd,
			Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyAccess|core.KeyUpdate|core.KeyDelete)}},
		{Name: "ft.del", Arity: -3, Flags: core.Write, Traits: trait.Scoped, Cost: hashcmd.CostOfHashes,
			Keys: []core.KeySpec{core.One(2, core.KeyRM|core.KeyDelete)}},
		{Name: "ft.get", Arity: 3, Flags: core.ReadOnly, Traits: trait.Scoped, Cost: hashcmd.CostOfHashes,
			Keys: []core.KeySpec{core.One(2, core.KeyRO|core.KeyAccess)}},
		{Name: "ft.mget", Arity: -3, Flags: core.ReadOnly, Traits: trait.Scoped, Cost: hashcmd.CostOfHashes,
			Keys: []core.KeySpec{core.Range(2, -1, 1, core.KeyRO|core.KeyAccess)}},
	},
	Docs: map[string]core.Doc{
		"ft.add": {Since: "1.0.0", Complexity: byFields, Summary: "Writes a hash. Prefer HSET.",
			Args: "index key:key0 score:dbl [REPLACE] [PARTIAL] [NOCREATE] [LANGUAGE=language] [PAYLOAD=payload] [IF=condition] FIELDS [data{field value}...]"},
		"ft.del":  {Since: "1.0.0", Complexity: byFields, Summary: "Deletes the hash of a document. Prefer DEL.", Args: "index key:key0 [DD]"},
		"ft.get":  {Since: "1.0.0", Complexity: byFields, Summary: "The fields of a document. Prefer HGETALL.", Args: "index key:key0"},
		"ft.mget": {Since: "1.0.0", Complexity: byFields, Summary: "The fields of several documents.", Args: "index key:key0..."},
	},
}

const byFields = "O(N), N the fields"

// Lookup finds an index by its name or an alias, and checks the client's permission. Its error is a reply.
type Lookup func(x *core.Ctx, name string) (*catalog.Index, error)

// Handlers returns the handlers of Family.
func Handlers(lookup Lookup) map[string]core.Handler {
	through := func(run func(*call) error) core.Handler {
		return func(x *core.Ctx) {
			c, err := newCall(x, lookup)
			if err == nil {
				err = run(c)
			}
			if err != nil {
				x.W.Error(err.Error())
			}
		}
	}
	return map[string]core.Handler{
		"ft.add": through((*call).add), "ft.del": through((*call).delete), "ft.get": through((*call).get), "ft.mget": through((*call).getMany),
	}
}

// A call is a command with its index. Its methods either write a reply or return one as an error.
type call struct {
	x      *core.Ctx
	def    *schema.Definition
	source *source.Source
	record *source.Record
}

func newCall(x *core.Ctx, lookup Lookup) (*call, error) {
	index, err := lookup(x, string(x.Args[1]))
	if err != nil {
		return nil, err
	}
	if index.On != schema.Hash {
		return nil, errtext.Phrase("ERR %s needs an index of hashes. Use the JSON commands", strings.ToUpper(x.Spec.Name))
	}
	s, err := source.New(index.Definition)
	if err != nil {
		return nil, errtext.Phrase("ERR %v", err)
	}
	return &call{x: x, def: index.Definition, source: s, record: s.NewRecord()}, nil
}

// load copies a key to c.record, and reports whether it is a hash.
func (c *call) load(k *core.Key) bool {
	return c.record.Load(c.x.KS, k.DB, k.Slot, string(k.Bytes), c.x.Now)
}

// loadDocument is load, but reports whether the index has the key.
func (c *call) loadDocument(k *core.Key) bool {
	if e := c.x.Read(k); !e.Exists() || !c.source.Covers(e) || !c.load(k) {
		return false
	}
	document, _ := c.record.Document() // nil also if the key cannot be indexed
	return document != nil
}

func (c *call) writeFields(k *core.Key) {
	if !c.loadDocument(k) {
		c.x.W.Null()
		return
	}
	var fields [][]byte
	c.record.Shown(1, func(name, value []byte) { fields = append(fields, name, value) })
	c.x.W.Array(len(fields))
	for _, text := range fields {
		c.x.W.Bulk(text)
	}
}

func (c *call) get() error {
	c.writeFields(&c.x.NamedKeys()[0])
	return nil
}

func (c *call) getMany() error {
	keys := c.x.NamedKeys()
	c.x.W.Array(len(keys))
	for i := range keys {
		c.writeFields(&keys[i])
	}
	return nil
}

// delete removes the key with and without DD, as Redis does, because an index has every key that it covers.
func (c *call) delete() error {
	x := c.x
	if option := x.Args[3:]; len(option) > 1 || len(option) == 1 && len(option[0]) > 0 && !strings.EqualFold(string(option[0]), "DD") {
		return errtext.Wording(resp.ErrSyntax)
	}
	k := &x.NamedKeys()[0]
	if !core.Touched(x, k).Exists() || !c.loadDocument(k) {
		x.W.Int(0)
		return nil
	}
	x.Remove(k)
	x.Notify(core.NotifyGeneric, "del", k)
	x.Rewrite([]byte("DEL"), k.Bytes)
	x.W.Int(1)
	return nil
}

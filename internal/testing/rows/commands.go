package rows

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/object"
	"clusternode/resp"
)

// The commands of the two types.
var (
	ModuleFamily = newFamily(Module)
	CodedFamily  = newFamily(Coded)
)

func newFamily(t *datatype.Type) *core.Family {
	h := handlers{t}
	key := func(flags core.KeyFlags) []core.KeySpec { return []core.KeySpec{core.One(1, flags)} }
	return &core.Family{
		Group: "module", Category: "rows",
		Specs: []*core.Spec{
			{Name: t.Name + ".push", Arity: 4, Flags: core.Write | core.DenyOOM, Keys: key(core.KeyRW | core.KeyInsert), Handler: h.push},
			{Name: t.Name + ".setfirst", Arity: 4, Flags: core.Write | core.DenyOOM, Keys: key(core.KeyRW | core.KeyUpdate), Handler: h.setFirst},
			{Name: t.Name + ".del", Arity: 3, Flags: core.Write, Keys: key(core.KeyRW | core.KeyDelete), Handler: h.del},
			{Name: t.Name + ".get", Arity: 3, Flags: core.ReadOnly, Keys: key(core.KeyRO | core.KeyAccess), Handler: h.get},
		},
		Docs: map[string]core.Doc{
			t.Name + ".push":     {Since: "1.0.0", Summary: "Appends a string to a row.", Args: "key:key0 row value"},
			t.Name + ".setfirst": {Since: "1.0.0", Summary: "Replaces the first string of a row.", Args: "key:key0 row value"},
			t.Name + ".del":      {Since: "1.0.0", Summary: "Deletes a row.", Args: "key:key0 row"},
			t.Name + ".get":      {Since: "1.0.0", Complexity: "O(N), N the strings", Summary: "The strings of a row.", Args: "key:key0 row"},
		},
	}
}

type handlers struct{ t *datatype.Type }

func (h handlers) push(c *core.Ctx) {
	k := &c.Keys[0]
	b, exists, ok := c.OpenValue(k, h.t)
	if ok && !exists {
		b, ok = c.CreateValue(k, h.t, object.EncFlat, 0)
	}
	if !ok {
		return
	}
	err := push(b, c.Args[2], c.Args[3])
	if err != nil && !exists {
		k.Part.Remove(k.Hash, k.Bytes)
	}
	finish(c, true, err)
}

func (h handlers) setFirst(c *core.Ctx) {
	if b, ok := h.openExisting(c); ok {
		found, err := setFirst(b, c.Args[2], c.Args[3])
		finish(c, found, err)
	}
}

func (h handlers) del(c *core.Ctx) {
	if b, ok := h.openExisting(c); ok {
		found, empty, err := remove(b, c.Args[2])
		if k := &c.Keys[0]; empty {
			k.Part.Remove(k.Hash, k.Bytes)
		}
		finish(c, found, err)
	}
}

// openExisting replies 0 for a missing key.
func (h handlers) openExisting(c *core.Ctx) (datatype.Body, bool) {
	b, exists, ok := c.OpenValue(&c.Keys[0], h.t)
	if ok && !exists {
		c.W.Int(0)
	}
	return b, ok && exists
}

// finish reports the result of a write.
func finish(c *core.Ctx, changed bool, err error) {
	switch {
	case err != nil:
		c.W.Error(resp.ErrOOM)
	case changed:
		c.Changed(&c.Keys[0])
		c.W.Int(1)
	default:
		c.W.Int(0)
	}
}

func (h handlers) get(c *core.Ctx) {
	v, exists, ok := c.ReadValue(&c.Keys[0], h.t)
	if !ok {
		return
	}
	var found [][]byte
	if exists {
		for e := range elements(v) {
			if bytes.Equal(e.row, c.Args[2]) {
				found = append(found, e.s)
			}
		}
	}
	c.W.Array(len(found))
	for _, s := range found {
		c.W.Bulk(s)
	}
}

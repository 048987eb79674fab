package set

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// smove adds to the target before it takes from the source: if there is no
// memory nothing has happened.
func smove(c *core.Ctx) {
	from, to, m := &c.Keys[0], &c.Keys[1], c.Args[3]
	core.TryWrite(c, from)
	dst := core.TryWrite(c, to)
	// Looked up again, as the target may have expired and been removed just now.
	src := from.Part.Find(from.Hash, from.Bytes)
	if !src.Exists() {
		c.W.Int(0)
		return
	}
	if src.Type() != keyspace.TypeSet || dst.Exists() && dst.Type() != keyspace.TypeSet {
		c.W.Error(resp.ErrWrongType)
		return
	}
	s := core.SetOf(from, src)
	switch {
	case !s.Has(m):
		c.W.Int(0)
		return
	case bytes.Equal(from.Bytes, to.Bytes):
		c.W.Int(1)
		return
	case src.Compressed() || dst.Exists() && dst.Compressed(): // TryWrite has found no memory for the plain value
		c.W.Error(resp.ErrOOM)
		return
	}
	added, ok := addOne(c, to, m)
	if !ok {
		return
	}
	if !removeOne(c, from, m) {
		if added {
			removeOne(c, to, m)
		}
		c.W.Error(resp.ErrOOM)
		return
	}
	if !dst.Exists() {
		c.Notify(core.NotifyNew, "new", to)
	}
	if added {
		c.Changed(to)
		c.Notify(core.NotifySet, "sadd", to)
	}
	c.W.Int(1)
}

// addOne adds a member to the set of a key, which is made if it is missing, and
// reports whether it was new; events are the caller's affair. It replies the out of memory error, then ok is
// false.
func addOne(c *core.Ctx, k *core.Key, m []byte) (added, ok bool) {
	lim := setLimits(c)
	cell, _ := c.OpenAs(k, keyspace.TypeSet)
	if cell == nil {
		enc, v := object.SetOfOne(c.Scratch(), m, lim)
		c.KeepScratch(v)
		if cell, ok = core.CreateCollection(c, k, keyspace.TypeSet, enc, len(v)); !ok {
			return false, false
		}
		copy(cell.Value(), v)
		if enc != object.EncHashtable {
			return true, true
		}
	}
	s := object.OpenSet(cell)
	added, err := s.Add(m, &lim)
	if err != nil {
		if s.Len() == 0 {
			k.Part.Remove(k.Hash, k.Bytes)
		}
		c.W.Error(resp.ErrOOM)
	}
	return added, err == nil
}

// removeOne removes a member from the set of a key, and the key with the last
// one. It reports false if there is no memory for that.
func removeOne(c *core.Ctx, k *core.Key, m []byte) bool {
	cell, _ := c.OpenAs(k, keyspace.TypeSet)
	s := object.OpenSet(cell)
	had, err := s.Remove(m)
	if had {
		removedMembers(c, k, "srem", &s, 1)
	}
	return err == nil
}

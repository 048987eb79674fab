package core

import (
	"bytes"
	"slices"

	"clusternode/config"
	"clusternode/internal/datatype"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A value may link to other keys of its database; see datatype.Linker. In a cluster, only links within a slot count, so
// they need no further lock. Elsewhere, the dispatcher locks a command's keys and then their LinkedSlots.

// Links declares that a command uses the keys that its keys link to.
type Links struct {
	// If reports whether a call does. If it is nil, every call does.
	If func(args [][]byte) bool
	// Creates means that creating the key also creates the destinations of Ctx.CompactionPolicy.
	Creates bool
}

// linkState is the part of a Ctx that finds linked keys.
type linkState struct {
	names  [][]byte
	slots  []slots.Slot
	policy *config.CompactionPolicy // as LinkedNames last saw it
}

// FollowsLinks reports whether a call uses linked keys.
func (s *Spec) FollowsLinks(args [][]byte) bool {
	return s.Links != nil && (s.Links.If == nil || s.Links.If(args))
}

// LocksLinks reports whether a call may need the locks of keys that it does not name.
func (s *Spec) LocksLinks(env *Env, args [][]byte) bool {
	return s.Links != nil && env.Cluster == nil && s.FollowsLinks(args)
}

// CompactionPolicy returns ts-compaction-policy. Where its destinations need locks, that is the value for which they
// were taken.
func (c *Ctx) CompactionPolicy() config.CompactionPolicy {
	policy := c.links.policy
	if c.Env.Cluster != nil || c.Locker == keyspace.NoLock {
		policy = c.Env.Settings.CompactionPolicy.Load()
	}
	if policy == nil {
		return nil
	}
	return *policy
}

// KeyIn resolves the name of a key. It takes no lock.
func (c *Ctx) KeyIn(db int, name []byte) Key {
	slot := c.Env.Pinning.Of(db, name)
	return Key{Bytes: name, Slot: slot, Hash: c.KS.Hash(name), DB: db, Part: c.KS.Part(db, slot)}
}

// Linked resolves a name that k links to. It reports false if k cannot have a link to that key.
func (c *Ctx) Linked(k *Key, name []byte) (Key, bool) {
	if bytes.Equal(name, k.Bytes) || c.Env.Cluster != nil && c.Env.Pinning.Of(k.DB, name) != k.Slot {
		return Key{}, false
	}
	return c.KeyIn(k.DB, name), true
}

// InvalidateLinked tells tracking clients that a reply about a key that k links to may have changed, although that key
// has not.
func (c *Ctx) InvalidateLinked(k *Key, name []byte) {
	if Attention(c.Env.Attention.Load())&AttendTracking == 0 {
		return
	}
	if other, ok := c.Linked(k, name); ok {
		c.Env.Events.Changed(c, &other)
	}
}

// PeekLinked returns the value of a key that k links to, if it exists and has type t. It has no side effects.
func (c *Ctx) PeekLinked(k *Key, name []byte, t *datatype.Type) (v datatype.Value, ok bool) {
	other, ok := c.Linked(k, name)
	if !ok {
		return v, false
	}
	e := other.Part.Find(other.Hash, name)
	if !e.Exists() || IsExpired(c, e) || RegisteredType(e) != t {
		return v, false
	}
	return datatype.ValueOf(other.Part.Space(), e.Encoding(), e.Value()), true
}

// TryOpenValue is OpenValue without a reply. ok is true only if the key exists and has type t.
func (c *Ctx) TryOpenValue(k *Key, t *datatype.Type) (b datatype.Body, exists, ok bool) {
	cell := c.nextCell()
	if *cell, exists = k.Part.Open(k.Hash, k.Bytes); !exists {
		return b, false, false
	}
	e := cell.Entry()
	if IsExpired(c, e) {
		c.removeExpired(k)
		return b, false, false
	}
	Touch(c, e)
	return datatype.Open(cell), true, RegisteredType(e) == t
}

// LinkedNames returns the names that a locked key links to, or will link to when command s creates it. They are valid
// until the next call or write.
func (c *Ctx) LinkedNames(s *Spec, k *Key) [][]byte {
	l := &c.links
	l.names, l.policy = l.names[:0], c.Env.Settings.CompactionPolicy.Load()
	e := k.Part.Find(k.Hash, k.Bytes)
	if t := LinkingType(e); t != nil {
		l.names = t.Links.Append(l.names, datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value()))
	}
	if l.policy != nil && s.Links != nil && s.Links.Creates && (!e.Exists() || IsExpired(c, e)) {
		for _, rule := range *l.policy {
			l.names = append(l.names, rule.Destination(k.Bytes))
		}
	}
	return l.names
}

// LinkedSlots returns the other slots that the locked keys of the bound command link to, in any order and with
// repetitions. They are valid until the next call.
func (c *Ctx) LinkedSlots() []slots.Slot {
	c.BindParts()
	if len(c.Keys) > 2 {
		PrefetchKeys(c.Keys)
	}
	set := c.links.slots[:0]
	for i := range c.Keys {
		k := &c.Keys[i]
		for _, name := range c.LinkedNames(c.Spec, k) {
			if s := c.Env.Pinning.Of(k.DB, name); s != k.Slot {
				set = append(set, s)
			}
		}
	}
	if cap(set) <= keptKeys {
		c.links.slots = set
	}
	return set
}

// MayLeadToLinks reports whether a transaction with this call may come to use a link to a key that it does not name.
// The keys of the call are locked.
func (c *Ctx) MayLeadToLinks(s *Spec, args [][]byte, db int) bool {
	if s.full == "restore" || s.full == "restore-asking" || s.full == "select" {
		return true
	}
	c.pos, _ = s.KeyPositions(args, c.pos[:0])
	for _, p := range c.pos {
		if k := c.KeyIn(db, args[p.Arg]); len(c.LinkedNames(s, &k)) > 0 || c.links.policy != nil {
			return true
		}
	}
	return false
}

// LinkingType returns the type of an entry if that type has links, and otherwise nil.
func LinkingType(e keyspace.Entry) *datatype.Type {
	if !e.Exists() {
		return nil
	}
	if t := RegisteredType(e); t != nil && t.Links != nil {
		return t
	}
	return nil
}

// ownLinks returns the type of a key and copies of the names that it links to.
func ownLinks(k *Key) (t *datatype.Type, names [][]byte) {
	e := k.Part.Find(k.Hash, k.Bytes)
	if t = LinkingType(e); t != nil {
		names = t.Links.Append(nil, datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value()))
	}
	for i := range names {
		names[i] = bytes.Clone(names[i])
	}
	return t, names
}

// DropLinks removes the links of a copy.
func DropLinks(c *Ctx, k *Key) {
	t, names := ownLinks(k)
	for _, name := range names {
		c.dropLink(k, t, name)
	}
}

func (c *Ctx) dropLink(k *Key, t *datatype.Type, name []byte) {
	if b, _, ok := c.TryOpenValue(k, t); ok {
		t.Links.Remove(b, name)
	}
}

// RenameLinks updates the keys that link to a key after RENAME. It removes one-sided links, which the new name might
// complete by accident.
func RenameLinks(c *Ctx, k *Key, oldName []byte) {
	t, names := ownLinks(k)
	for _, name := range names {
		if other, ok := c.Linked(k, name); !ok || !c.renameLink(&other, t, oldName, k.Bytes) {
			c.dropLink(k, t, name)
		}
	}
}

// renameLink changes a link of k, and reports whether there was one.
func (c *Ctx) renameLink(k *Key, t *datatype.Type, from, to []byte) bool {
	b, _, ok := c.TryOpenValue(k, t)
	if !ok {
		return false
	}
	names := t.Links.Append(nil, datatype.Value{Space: b.Space(), Enc: b.Encoding(), Body: b.Value()})
	if !slices.ContainsFunc(names, func(name []byte) bool { return bytes.Equal(name, from) }) {
		return false
	}
	t.Links.Remove(b, to) // RENAME has overwritten that key
	err := t.Links.Rename(b, from, to)
	c.Signal(k)
	return err == nil
}

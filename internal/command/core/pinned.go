package core

import (
	"time"

	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A pinned database has all its keys in one slot. A command that uses it without naming a key is bound to a Key with
// WholeDB set, so that it is locked, routed and held like a command with a key of that slot.

// Errors about pinned databases.
const (
	ErrPinnedClosed = "TRYAGAIN The pinned databases open when all slots are assigned and all nodes have the same cluster-pinned-from"
	ErrOtherSlot    = "ERR The key would have another slot in the target database, because one of the databases is pinned. Use DUMP and RESTORE."
	ErrSelectFailed = "ERR The command was not executed, because an earlier SELECT in the transaction failed"
)

// preparePinned completes a spec that has its ID.
func (s *Spec) preparePinned() {
	if s.QueriesDB {
		locked := *s
		locked.Blocks, locked.Tries = false, false
		locked.Traits |= trait.WholeDB
		locked.Cost = func(*Ctx) int64 { return int64(time.Second) }
		locked.Handler = func(c *Ctx) { s.Handler(c) } // NewTable sets it later
		s.pinned = &locked
	}
	switch s.full {
	case "flushdb", "flushall":
		locked := *s
		locked.Lock = LockKeys
		locked.Traits |= trait.WholeDB
		locked.Handler = func(c *Ctx) { s.Handler(c) } // the server may wrap it
		s.slotFlush = &locked
	case "dbsize", "keys", "scan", "randomkey":
		locked := *s
		locked.Lock, locked.Tries = LockKeys, false
		locked.Handler = func(c *Ctx) {
			outer := c.Locker
			c.Locker = keyspace.NoLock
			s.Handler(c)
			c.Locker = outer
		}
		s.pinned = &locked
	}
}

// In returns the spec that runs a command in a database. A scan of a pinned database holds
// the slot's lock from routing to the reply, so that the slot cannot migrate meanwhile.
func (s *Spec) In(env *Env, db int) *Spec {
	if s.pinned != nil && env.Pinning.Pins(db) {
		return s.pinned
	}
	return s
}

// Variant combines For and In. The flush of a pinned tenant locks only its slot, so that it neither stops other
// tenants nor waits for their scripts.
func (s *Spec) Variant(env *Env, c *Client, db int) *Spec {
	if s.pinned == nil && s.replayed == nil && db < slots.FirstTenantDB {
		return s
	}
	return s.variant(env, c, db)
}

func (s *Spec) variant(env *Env, c *Client, db int) *Spec {
	if s.replayed != nil && c.Has(ClientPrimary|ClientImports) {
		return s.replayed
	}
	if s.slotFlush != nil && env.ClusterDatabases > 0 && s.flushedTenant(c, db).Pinned() {
		return s.slotFlush
	}
	if s.QueriesDB && !c.Has(ClientMulti|ClientInExec) {
		return s
	}
	return s.For(c).In(env, db)
}

// pinningFor is the pinning of a command's keys. Shard channels belong to no database, except for proxy clients.
func (e *Env) pinningFor(s *Spec, c *Client) slots.Pinning {
	if e.Pinning > 0 && s.Is(PubSub) && !c.Has(ClientProxied) {
		return 0
	}
	return e.Pinning
}

// bindDatabase adds the Key that stands for a pinned database, if the bound command needs it.
func (c *Ctx) bindDatabase(db int) {
	if (c.Spec.Traits.Has(trait.WholeDB) || c.Spec.publishesInSlot(c.C)) && len(c.Keys) == 0 && c.Env.Pinning.Pins(db) {
		c.Keys = append(c.Keys, Key{Slot: slots.OfDatabase(db), DB: db, WholeDB: true})
	}
}

// NamedKeys is Keys without the one that stands for a pinned database.
func (c *Ctx) NamedKeys() []Key {
	if len(c.Keys) == 1 && c.Keys[0].WholeDB {
		return nil
	}
	return c.Keys
}

// AppendSlots appends the slots of the keys or shard channels of a call in database db, as Bind finds them.
func (s *Spec) AppendSlots(list []slots.Slot, env *Env, c *Client, args [][]byte, db int) []slots.Slot {
	pinning := env.pinningFor(s, c)
	if pinning.Pins(db) && (s.Traits.Has(trait.WholeDB) || s.publishesInSlot(c) || s.flushedTenant(c, db) != 0) {
		return append(list, slots.OfDatabase(db))
	}
	if key, ok := s.OneKey(args); ok { // KeyPositions would allocate
		return append(list, pinning.Of(db, key))
	}
	positions, _ := s.KeyPositions(args, nil)
	for _, p := range positions {
		list = append(list, pinning.Of(db, args[p.Arg]))
	}
	return list
}

// SlotOfPattern returns the slot of all keys of the client's database that a pattern can match, if there is one.
func SlotOfPattern(c *Ctx, pattern []byte) (slots.Slot, bool) {
	if c.Env.Pinning.Pins(c.C.DB) {
		return slots.OfDatabase(c.C.DB), true
	}
	s, ok := PatternSlot(pattern)
	return c.Env.Pinning.Fold(s), ok
}

// StaysInSlot replies with an error unless a key that In has put into another database belongs to its slot there too.
func StaysInSlot(c *Ctx, k *Key) bool {
	if p := c.Env.Pinning; (p > 0 || k.DB >= slots.FirstTenantDB || c.C.DB >= slots.FirstTenantDB) && p.Of(k.DB, k.Bytes) != k.Slot {
		c.W.Error(ErrOtherSlot)
		return false
	}
	return true
}

// publishesInSlot reports whether a command is the PUBLISH of a pinned tenant. It does not use the cluster bus, so it is
// routed and held like a command with a key.
func (s *Spec) publishesInSlot(c *Client) bool {
	return s.Is(PubSub) && s.Name == "publish" && c != nil && c.Tenant().Pinned()
}

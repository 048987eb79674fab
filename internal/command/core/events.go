package core

import (
	"clusternode/config"
	"clusternode/keyspace"
	"clusternode/slots"
)

// NotifyClass is a set of keyspace event classes.
type NotifyClass = config.NotifyClass

// The classes of keyspace events, by their letter in notify-keyspace-events.
const (
	NotifyKeyspace = config.NotifyKeyspace // K: channels named by key
	NotifyKeyevent = config.NotifyKeyevent // E: channels named by event
	NotifyGeneric  = config.NotifyGeneric  // g
	NotifyString   = config.NotifyString   // $
	NotifyList     = config.NotifyList     // l
	NotifySet      = config.NotifySet      // s
	NotifyHash     = config.NotifyHash     // h
	NotifyZSet     = config.NotifyZSet     // z
	NotifyExpired  = config.NotifyExpired  // x
	NotifyEvicted  = config.NotifyEvicted  // e
	NotifyStream   = config.NotifyStream   // t
	NotifyModule   = config.NotifyModule   // d
	NotifyKeyMiss  = config.NotifyMiss     // m
	NotifyNew      = config.NotifyNew      // n

	NotifyOverwritten = config.NotifyOverwritten // o
	NotifyTypeChanged = config.NotifyTypeChanged // c
)

// Events is told what commands do to keys. The server implements it; the calls
// come under the slot's lock, so that what they send is in the order of the
// changes, and they do not wait for anything.
type Events interface {
	// Changed: a key was created, modified or removed by the command. Called
	// only while Attention has AttendTracking.
	Changed(c *Ctx, k *Key)
	// Notify publishes a keyspace event of a class that is on.
	Notify(c *Ctx, class NotifyClass, event string, db int, key []byte)
	// Expired: the command found a key whose time has passed, and it is about
	// to be removed.
	Expired(c *Ctx, k *Key)
	// Flushed: the keys of a database, or of all, are gone. The world is stopped.
	Flushed(c *Ctx)
	// Swapped means that two databases have exchanged their keys. The global lock is held.
	Swapped(c *Ctx)
}

// Attention says what somebody listens for, so that nobody pays for what
// nobody wants: one load of a word that hardly ever changes.
type Attention uint32

const (
	// AttendTracking: some client tracks keys.
	AttendTracking Attention = 1 << iota
)

// NotifyClasses returns notify-keyspace-events for a database. A tenant has its own.
func (e *Env) NotifyClasses(db int) NotifyClass {
	if db < slots.FirstTenantDB {
		return NotifyClass(e.Settings.Notify.Load())
	}
	return e.tenantNotifyClasses(db)
}

// tenantNotifyClasses is separate so that NotifyClasses is inlined.
//
//go:noinline
func (e *Env) tenantNotifyClasses(db int) NotifyClass {
	if t := e.Tenants.OfDB(db); t != nil {
		return t.Definition().Notify
	}
	return 0
}

// Notify reports a keyspace event of key k: the classes that
// notify-keyspace-events does not name cost one load.
func (c *Ctx) Notify(class NotifyClass, event string, k *Key) {
	if c.Env.NotifyClasses(k.DB)&class != 0 {
		c.Env.Events.Notify(c, class, event, k.DB, k.Bytes)
	}
}

// Changed reports that a key was created, modified or removed: watchers of the
// key, clients that wait for it and those that keep a copy are told, and the
// change counts.
func (c *Ctx) Changed(k *Key) {
	c.Signal(k)
	c.Stats.Dirty++
}

// Signal is Changed for what does not count as a change of its own.
func (c *Ctx) Signal(k *Key) {
	if k.Part.Changed(k.Hash, k.Bytes) {
		MarkReady(c, k)
	}
	if Attention(c.Env.Attention.Load())&AttendTracking != 0 {
		c.Env.Events.Changed(c, k)
	}
	if k.Part.Observed() {
		c.report(k)
	}
	if c.KS.Compression().Noting() {
		k.Part.NoteWrite(k.Hash, k.Bytes)
	}
}

// ChangedMetadata is Changed for n changes that give a blocked client nothing to read, as those of a consumer group do.
func (c *Ctx) ChangedMetadata(k *Key, n int) {
	if n == 0 {
		return
	}
	k.Part.Changed(k.Hash, k.Bytes)
	if Attention(c.Env.Attention.Load())&AttendTracking != 0 {
		c.Env.Events.Changed(c, k)
	}
	c.Dirty(n)
}

// ChangedUnindexed is Changed for a change that no keyspace.Observer needs, such as a new sample of a
// time series. The key existed before, and keeps its type and TTL.
func (c *Ctx) ChangedUnindexed(k *Key) {
	if k.Part.Changed(k.Hash, k.Bytes) {
		MarkReady(c, k)
	}
	if Attention(c.Env.Attention.Load())&AttendTracking != 0 {
		c.Env.Events.Changed(c, k)
	}
	c.Stats.Dirty++
}

// report tells the observers of a key's database that it has changed.
func (c *Ctx) report(k *Key) {
	var unit keyspace.Unit
	if len(c.Keys) > 1 || c.C.Has(ClientInExec) {
		unit = keyspace.Unit{Writer: c, Began: c.Now}
	}
	var command keyspace.Command
	if c.Spec != nil {
		command = keyspace.Command{Name: c.Spec.FullName(), Args: c.Args}
	}
	// A replica lets its indexes lag, so that they never delay a synchronous commit.
	if backlog := k.Part.ReportCommand(k.Hash, k.Bytes, unit, command); backlog != nil && !c.C.Has(ClientPrimary) {
		c.Backlog = backlog
	}
}

// removeExpired removes a key whose time has passed. While expired keys are to
// be kept, and on a replica, only commands that write, and may need its place,
// remove it.
func (c *Ctx) removeExpired(k *Key) {
	if !c.Spec.Is(Write) && (c.Env.Settings.KeepExpired.Load() || c.Env.Settings.ImportMode.Load() || c.Env.Node.Replica()) {
		return
	}
	if c.Env.Events != nil {
		c.Env.Events.Expired(c, k)
	}
	if k.Part.AwaitsRemoval(k.Bytes) {
		MarkReady(c, k)
	}
	k.Part.RemoveExpired(k.Hash, k.Bytes)
	c.Stats.Expired++
}

// WakeBlockedClients is for a database that holds nothing any more, or other
// keys. The caller holds the gate, or the slot of a pinned database.
func WakeBlockedClients(c *Ctx, db int) {
	c.KS.EachWaited(db, func(s slots.Slot, hash uint64, key string) {
		c.addReady(ReadyKey{DB: db, Slot: s, Hash: hash, Key: key})
	})
}

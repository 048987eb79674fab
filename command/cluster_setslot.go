package command

import (
	"math"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/keyspace"
	"clusternode/slots"
)

// setSlotTimeout bounds how long SETSLOT waits for the replicas. The change is
// in effect either way, and a slow replica receives it later.
const setSlotTimeout = 2 * time.Second

// setSlotRecheck is how soon a waiting SETSLOT notices that a replica has failed or has replaced this node.
const setSlotRecheck = 20 * time.Millisecond

// setSlot applies a SETSLOT change and replies.
func (c *Ctx) setSlot(change func(*cluster.Machine, time.Duration) error) {
	if err := c.replicateSlotChange(change); err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.OK()
}

// replicateSlotChange applies a change and waits until the replicas have it.
func (c *Ctx) replicateSlotChange(change func(*cluster.Machine, time.Duration) error) error {
	var before, after uint64
	var alone bool
	err := c.Env.Cluster.Do(func(m *cluster.Machine, now time.Duration) error {
		if err := c.Env.Cluster.View().CanSetSlot(); err != nil { // a failover came first
			return err
		}
		before = m.SlotChanges()
		alone, _ = m.SlotsReplicated(math.MaxUint64) // true only if no replica is reachable
		return change(m, now)
	})
	if err != nil || alone || c.Locker == keyspace.NoLock { // no acknowledgement can arrive during EXEC
		return err
	}
	for start := time.Now(); time.Since(start) < setSlotTimeout; {
		var done bool
		var acked <-chan struct{}
		err := c.Env.Cluster.Do(func(m *cluster.Machine, _ time.Duration) (err error) {
			if after == 0 {
				after = m.SlotChanges()
			}
			done, err = m.SlotsReplicated(after)
			acked = m.NextSlotsAck()
			return err
		})
		if err != nil || done || after == before {
			return err
		}
		select {
		case <-acked:
		case <-time.After(setSlotRecheck):
		}
	}
	return nil
}

// holdsPinnedTenant reports whether a tenant is pinned to a slot. It may be known only by its keys.
func (c *Ctx) holdsPinnedTenant(s slots.Slot) bool {
	for _, t := range c.Env.Tenants.All() {
		if n := t.Definition().Number; n.Pinned() && n.Slot() == s {
			return true
		}
	}
	for db, p := range c.KS.SlotParts(s) {
		if slots.TenantOf(db).Pinned() && p.Len() > 0 {
			return true
		}
	}
	return false
}

// importFiles is implemented by Files that keep imported keys on disk.
type importFiles interface {
	// BeginImport gives a node without an AOF a file for them. Call release, also after an error, when the import is
	// in the view. The error is a reply.
	BeginImport(wait bool) (release func(), err error)
	// AwaitSync reports whether that file or the AOF was fsynced by end.
	AwaitSync(end time.Time) bool
}

// importSyncPatience bounds the wait of SETSLOT NODE for an fsync.
const importSyncPatience = 1500 * time.Millisecond

// beginImport calls BeginImport unless the node owns the slot. EXEC cannot wait, because a snapshot needs the gate.
func (c *Ctx) beginImport(slot slots.Slot) (release func(), err error) {
	files, ok := c.Env.Files.(importFiles)
	if t := c.Env.Cluster.View().Table; !ok || t.Owner(slot) == t.Myself() {
		return func() {}, nil
	}
	return files.BeginImport(c.Locker != keyspace.NoLock)
}

// maxImportWaits limits how often SETSLOT IMPORTING waits for the disk, for half of repl-timeout each time.
const maxImportWaits = 20

// awaitImport is beginImport that continues to wait after TRYAGAIN, because redis-cli gives up after any error.
func (c *Ctx) awaitImport(slot slots.Slot) (release func(), err error) {
	for waits := 1; ; waits++ {
		release, err = c.beginImport(slot)
		if err == nil || !strings.HasPrefix(err.Error(), "TRYAGAIN ") || waits == maxImportWaits {
			return release, err
		}
		release()
	}
}

// syncImported brings the keys of a slot to the disk before SETSLOT NODE assigns it to this node. From then on, a
// restarted source deletes the copies in its files. A failure does not refuse the slot, because the keys have moved.
func (c *Ctx) syncImported(slot slots.Slot, id string) {
	files, ok := c.Env.Files.(importFiles)
	v := c.Env.Cluster.View()
	gains := id == v.MyID() && v.Table.Owner(slot) != v.Table.Myself()
	if !ok || !gains || c.KS.SlotSize(slot) == 0 {
		return
	}
	release, err := c.beginImport(slot) // a promoted replica has not run SETSLOT IMPORTING
	defer release()
	if err == nil && c.Locker != keyspace.NoLock {
		files.AwaitSync(time.Now().Add(importSyncPatience))
	}
}

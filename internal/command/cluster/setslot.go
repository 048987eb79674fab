package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// setSlotTimeout bounds how long SETSLOT without TIMEOUT waits for the replicas. The change is
// in effect either way, and a slow replica receives it later.
const setSlotTimeout = 2 * time.Second

// setSlotRecheck is how soon a waiting SETSLOT notices that a replica has failed or has replaced this node.
const setSlotRecheck = 20 * time.Millisecond

// importPatience bounds the wait of SETSLOT IMPORTING for the deletion of what the slot had here before, and that of
// SETSLOT NODE for the claim of a new owner.
const importPatience = 5 * time.Second

// SlotMigrator is what CLUSTER SETSLOT needs from the node's slot migrations. The caller holds no lock.
type SlotMigrator interface {
	// MigrateSlot migrates a slot atomically, and returns when the target owns it. The error is a reply.
	MigrateSlot(slot slots.Slot, target string) error
	// MigrationStep waits until queries of all shards let a slot change its owner. Call done afterwards.
	MigrationStep() (done func())
}

// SlotTransferrer is what CLUSTER SETSLOT needs in a synchronous shard. The caller holds no lock.
type SlotTransferrer interface {
	// CommittedKeys counts the keys of a slot, and waits until the in-sync replicas have no others. The error is a
	// reply.
	CommittedKeys(slot slots.Slot) (int, error)
	// Transfer has a majority confirm the target as the owner of a slot without keys on the source. It returns when
	// this node knows that. The error is a reply.
	Transfer(slot slots.Slot, source, target string) error
}

// SetSlotHandler returns the handler of CLUSTER SETSLOT. If both arguments are nil, it only migrates key by key between
// asynchronous shards.
func SetSlotHandler(migrator SlotMigrator, transferrer SlotTransferrer) core.Handler {
	return inCluster(func(c *core.Ctx) {
		c.C.Flags &^= core.ClientMigratedSlot
		if err := c.Env.Cluster.View().CanSetSlot(); err != nil {
			c.W.Error(err.Error())
			return
		}
		slot, ok := slotArg(c, c.Args[2])
		if !ok {
			return
		}
		call := setSlotCall{Ctx: c, slot: slot}
		if c.Locker != keyspace.NoLock { // EXEC holds the gate, which migrations and queries need
			call.migrator, call.transferrer = migrator, transferrer
		}
		if err := call.run(); err != nil {
			c.W.Error(err.Error())
			return
		}
		c.W.OK()
	})
}

type machineCall = func(*cluster.Machine, time.Duration) error

// setSlotCall is one CLUSTER SETSLOT.
type setSlotCall struct {
	*core.Ctx
	migrator    SlotMigrator    // nil if there is none, or the command cannot wait for it
	transferrer SlotTransferrer // likewise
	slot        slots.Slot
	id          string        // the node in the arguments
	timeout     time.Duration // for the replicas; 0 without TIMEOUT
}

const (
	errSetSlotSyntax = cluster.Error("ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP")
	errSlotHasTenant = "ERR Slot %d holds a tenant and cannot migrate key by key. Use CLUSTER MIGRATESLOTS."
	errSetSlotLate   = cluster.Error("NOREPLICAS The change is in effect, but a replica has not acknowledged it " +
		"in time. Check the replicas with CLUSTER NODES")
)

func (c *setSlotCall) run() error {
	action, options := c.stable, c.Args[4:]
	if word := c.Args[3]; !core.EqualFold(word, "stable") {
		switch {
		case len(options) == 0:
			return errSetSlotSyntax
		case core.EqualFold(word, "migrating"):
			action = c.migrating
		case core.EqualFold(word, "importing"):
			action = c.importing
		case core.EqualFold(word, "node"):
			action = c.node
		default:
			return errSetSlotSyntax
		}
		c.id, options = resp.Quoted(options[0]), options[1:]
	}
	if len(options) > 0 {
		if err := c.parseTimeout(options); err != nil {
			return err
		}
		if err := c.probeReplicas(); err != nil {
			return err
		}
	}
	return action()
}

// parseTimeout reads Valkey's option TIMEOUT milliseconds, in which 0 means no limit.
func (c *setSlotCall) parseTimeout(options [][]byte) error {
	switch {
	case len(options) > 2 || !core.EqualFold(options[0], "timeout"):
		return errSetSlotSyntax
	case len(options) == 1:
		return cluster.Error("ERR Missing timeout value")
	}
	until, problem := core.TimeoutMillis(options[1], c.Now)
	if problem != "" {
		return cluster.Error(problem)
	}
	c.timeout = math.MaxInt64
	if until != 0 && until-c.Now < c.timeout.Milliseconds() {
		c.timeout = time.Duration(until-c.Now) * time.Millisecond
	}
	return nil
}

// probeReplicas fails unless the replicas respond within TIMEOUT. As in Valkey, this node is then unchanged.
func (c *setSlotCall) probeReplicas() error {
	acked, err := c.replicate(c.timeout, func(m *cluster.Machine, _ time.Duration) error {
		m.ProbeReplicas()
		return nil
	})
	if err == nil && !acked {
		return cluster.Error(resp.ErrNoReplicas)
	}
	return err
}

func (c *setSlotCall) stable() error {
	return c.change(func(m *cluster.Machine, now time.Duration) error { return m.SetSlotStable(now, c.slot) })
}

// migrating marks the slot or, if it must not move key by key, migrates it. The tool then finds no keys left to move.
func (c *setSlotCall) migrating() error {
	switch atomic, err := c.isAtomic(c.Env.Cluster.View().MyID(), c.id); {
	case err != nil:
		return err
	case atomic:
		c.C.Flags |= core.ClientMigratedSlot
		if err := c.migrator.MigrateSlot(c.slot, c.id); err == nil || !c.mayFallBack() {
			return err
		}
		c.C.Flags &^= core.ClientMigratedSlot
	}
	return c.patiently(func() error {
		return c.change(func(m *cluster.Machine, now time.Duration) error {
			return m.SetSlotMigrating(now, c.slot, c.id)
		})
	})
}

// mayFallBack is true for a target's first slot, which migrates atomically only if it can.
func (c *setSlotCall) mayFallBack() bool {
	var may bool // Do returns early when the node stops
	err := c.Env.Cluster.Do(func(m *cluster.Machine, _ time.Duration) error {
		may = m.MayFallBack(c.slot, c.id)
		return nil
	})
	return err == nil && may && !holdsPinnedTenant(c.Ctx, c.slot)
}

// importing marks the slot. If it went away moments ago, as with one reshard after another, its old keys are deleted
// first. If the migration is certain to be atomic, it does nothing, so an interrupted tool leaves no open slot.
func (c *setSlotCall) importing() error {
	if atomic, err := c.isAtomic(c.id, c.Env.Cluster.View().MyID()); atomic || err != nil {
		return err
	}
	release, err := awaitImport(c.Ctx, c.slot)
	defer release()
	if err != nil {
		return err
	}
	if c.transferrer == nil || c.Env.Cluster.View().Durability().Async() {
		return c.changeWithKeys((*cluster.Machine).SetSlotImporting)
	}
	return c.patiently(func() error {
		keys, err := c.transferrer.CommittedKeys(c.slot)
		if err != nil {
			return err
		}
		return c.change(func(m *cluster.Machine, now time.Duration) error {
			return m.SetSlotImporting(now, c.slot, c.id, keys)
		})
	})
}

func (c *setSlotCall) node() error {
	syncImported(c.Ctx, c.slot, c.id)
	err := c.changeWithKeys((*cluster.Machine).SetSlotNode)
	if needed, ok := errors.AsType[cluster.TransferNeeded](err); ok && c.transferrer != nil {
		return c.transferrer.Transfer(c.slot, needed.Source, c.id)
	}
	return err
}

// isAtomic reports whether the slot moves by an atomic migration. It fails if neither kind of migration is possible.
func (c *setSlotCall) isAtomic(from, to string) (atomic bool, err error) {
	tenant, keys := holdsPinnedTenant(c.Ctx, c.slot), c.KS.SlotSize(c.slot)
	if c.migrator != nil {
		var result bool // Do returns early when the node stops
		if err := c.Env.Cluster.Do(func(m *cluster.Machine, _ time.Duration) error {
			result = m.MigratesAtomically(c.slot, from, to, keys, tenant)
			return nil
		}); err != nil {
			return false, err
		}
		atomic = result
	}
	if tenant && !atomic {
		return false, cluster.Error(fmt.Sprintf(errSlotHasTenant, c.slot))
	}
	return atomic, nil
}

// changeWithKeys is change for a method that needs the number of keys in the slot.
func (c *setSlotCall) changeWithKeys(set func(*cluster.Machine, time.Duration, slots.Slot, string, int) error) error {
	return c.patiently(func() error {
		keys := 0
		stopped(c.Ctx, func() { keys = c.KS.SlotSize(c.slot) })
		return c.change(func(m *cluster.Machine, now time.Duration) error { return set(m, now, c.slot, c.id, keys) })
	})
}

// patiently waits out the errors that end by themselves, because redis-cli gives up after any error. They cannot end
// during EXEC.
func (c *setSlotCall) patiently(attempt func() error) error {
	for end := time.Now().Add(importPatience); ; time.Sleep(2 * time.Millisecond) {
		err := attempt()
		if !cluster.IsTemporary(err) || c.Locker == keyspace.NoLock || time.Now().After(end) {
			return err
		}
	}
}

// change applies a change and waits until the replicas have it.
func (c *setSlotCall) change(apply machineCall) error {
	if c.migrator != nil {
		defer c.migrator.MigrationStep()()
	}
	acked, err := c.replicate(cmp.Or(c.timeout, setSlotTimeout), apply)
	if err == nil && !acked && c.timeout != 0 {
		return errSetSlotLate
	}
	return err
}

// replicate applies a change, and reports whether the reachable replicas have acknowledged it within a time.
func (c *setSlotCall) replicate(limit time.Duration, apply machineCall) (acked bool, err error) {
	var before, after uint64
	var alone bool
	err = c.Env.Cluster.Do(func(m *cluster.Machine, now time.Duration) error {
		if err := c.Env.Cluster.View().CanSetSlot(); err != nil { // a failover came first
			return err
		}
		before = m.SlotChanges()
		alone, _ = m.SlotsReplicated(math.MaxUint64) // true only if no replica is reachable
		return apply(m, now)
	})
	if err != nil || alone || c.Locker == keyspace.NoLock { // no acknowledgement can arrive during EXEC
		return err == nil && alone, err
	}
	for start := time.Now(); ; {
		var done bool
		var next <-chan struct{}
		err := c.Env.Cluster.Do(func(m *cluster.Machine, _ time.Duration) (err error) {
			if after == 0 {
				after = m.SlotChanges()
			}
			done, err = m.SlotsReplicated(after)
			next = m.NextSlotsAck()
			return err
		})
		if err != nil || done || after == before {
			return err == nil, err
		}
		left := limit - time.Since(start)
		if left <= 0 {
			return false, nil
		}
		select {
		case <-next:
		case <-time.After(min(left, setSlotRecheck)):
		}
	}
}

// holdsPinnedTenant reports whether a tenant is pinned to a slot. It may be known only by its keys.
func holdsPinnedTenant(c *core.Ctx, s slots.Slot) bool {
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
func beginImport(c *core.Ctx, slot slots.Slot) (release func(), err error) {
	files, ok := c.Env.Files.(importFiles)
	if t := c.Env.Cluster.View().Table; !ok || t.Owner(slot) == t.Myself() {
		return func() {}, nil
	}
	return files.BeginImport(c.Locker != keyspace.NoLock)
}

// maxImportWaits limits how often SETSLOT IMPORTING waits for the disk, for half of repl-timeout each time.
const maxImportWaits = 20

// awaitImport is beginImport that continues to wait after TRYAGAIN, because redis-cli gives up after any error.
func awaitImport(c *core.Ctx, slot slots.Slot) (release func(), err error) {
	for waits := 1; ; waits++ {
		release, err = beginImport(c, slot)
		if err == nil || !strings.HasPrefix(err.Error(), "TRYAGAIN ") || waits == maxImportWaits {
			return release, err
		}
		release()
	}
}

// syncImported brings the keys of a slot to the disk before SETSLOT NODE assigns it to this node. From then on, a
// restarted source deletes the copies in its files. A failure does not refuse the slot, because the keys have moved.
func syncImported(c *core.Ctx, slot slots.Slot, id string) {
	files, ok := c.Env.Files.(importFiles)
	v := c.Env.Cluster.View()
	gains := id == v.MyID() && v.Table.Owner(slot) != v.Table.Myself()
	if !ok || !gains || c.KS.SlotSize(slot) == 0 {
		return
	}
	release, err := beginImport(c, slot) // a promoted replica has not run SETSLOT IMPORTING
	defer release()
	if err == nil && c.Locker != keyspace.NoLock {
		files.AwaitSync(time.Now().Add(importSyncPatience))
	}
}

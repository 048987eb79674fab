package server

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/script/locks"
	"clusternode/internal/script/store"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A tenant's script unit holds at most one slot, and only until its time limit. It must delay no client of another slot.

// maxTenantWrites bounds the bytes that a unit adds to the data, and to the replication stream. As in Redis, maxmemory
// does not stop a script that has written.
const maxTenantWrites = 256 << 20

const errTenantBusy = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."

var (
	errWriteLimit     = fmt.Errorf("ERR Script exceeded the limit of %d MB of writes", maxTenantWrites>>20)
	errTenantShutdown = errors.New("ERR Script ended, because the server is shutting down")
	errAllSlots       = errors.New("ERR This command is not allowed in a script, or in a transaction with scripts")
)

// tenantScripts returns the scripting state of the client's tenant, or nil.
func (s *scope) tenantScripts() *store.Tenant {
	return s.scripting.tenants.For(s.account.Load().Tenant())
}

// scripts returns the client's script cache.
func (s *scope) scripts() *store.Replicator {
	if t := s.tenantScripts(); t != nil {
		return t.Replicator
	}
	return s.scripting.replicator
}

// scriptBudget returns the limits of the client's next script unit.
func (s *scope) scriptBudget() scriptBudget { return scriptBudget{tenant: s.tenantScripts()} }

// busy returns a channel that is closed while a script of the client's scope has exceeded busy-reply-threshold.
func (s *scope) busy() <-chan struct{} {
	if t := s.tenantScripts(); t != nil {
		return t.Busy()
	}
	return *s.scripting.busy.Load()
}

// getsBusy reports whether a busy script of the node or of the client's scope stops the client's commands.
func (s *scope) getsBusy() bool {
	return s.denials()&denyBusy != 0 || s.scripting.busyOfTenants.Load() > 0 && s.space() != 0 && ended(s.busy())
}

// busySignal is closed when a command must stop waiting and get busyReply.
func (s *scope) busySignal(spec *core.Spec) <-chan struct{} {
	if s.replays || spec.Is(core.AllowBusy) {
		return nil
	}
	return s.busy()
}

func (s *scope) busyReply() string {
	if s.space() != 0 {
		return s.scripting.tenantBusyReply(s.tenantScripts())
	}
	return *s.scripting.busyReply.Load()
}

// scriptBudget has the limits of a script unit. The zero value has none.
type scriptBudget struct {
	tenant *store.Tenant
	turn   locks.Turn

	memory                   tenant.Charge // of lua and effects
	lua, effects             int64
	ownEffects, otherEffects int64
	waited                   time.Duration // for the garbage collector, which does not count toward the time limit
	wrote                    bool
	keysBefore               int64 // the memory of the tenant's keys before the first write
	checkedAt                int64 // their growth at the last check
}

// confined reports whether the unit is limited to one slot, and in its time, memory and writes.
func (b *scriptBudget) confined() bool { return b.tenant != nil }

// owner names the owner of a confined unit for the log.
func (b *scriptBudget) owner() string { return "tenant " + b.tenant.Name() }

// begin starts the unit's turn with the scheduler.
func (b *scriptBudget) begin(w *worker) {
	if b.confined() {
		b.turn = w.s.scripting.scheduler.Begin(&b.tenant.History, w.l == nil && b.tenant.Slow(w.last, w.s.ks.GateWanted()))
		if w.l == nil {
			b.turn.Watch(w.last)
		}
	}
}

// watch is called when a tenant's transaction leaves its event loop. It may have no scripts, and so no turn yet.
func (b *scriptBudget) watch(client *scope, now int64) {
	if !b.confined() {
		b.turn = client.scripting.scheduler.Begin(&client.tenantScripts().History, false)
	}
	b.turn.Watch(now)
	b.turn.MarkLong()
}

// runsLong reports whether a script or transaction of the client's sharded tenant has left its event loop.
func (s *scope) runsLong() bool {
	return s.scripting.scheduler.MayBecomeSlow() && s.space() != 0 && !s.space().Pinned() && s.tenantScripts().RunsLong()
}

func (b *scriptBudget) end() {
	b.turn.End()
	b.memory.Release()
}

// startsInPool reports whether a confined unit is likely to be long. The pool bounds how many of those run at once.
func (b *scriptBudget) startsInPool(now int64, gateWanted bool, space slots.Tenant) bool {
	return b.tenant.Slow(now, gateWanted) || b.tenant.RunsLong() && !space.Pinned()
}

// checkTime returns an error if a unit that has run for so many ns has reached its time limit.
func (b *scriptBudget) checkTime(ran int64) error {
	used := time.Duration(ran) - b.waited
	if !b.confined() || used < b.tenant.TimeLimit() {
		return nil
	}
	limit := b.tenant.TimeLimit()
	if b.wrote {
		limit = b.tenant.WritingTimeLimit()
	}
	if used < limit {
		return nil
	}
	return fmt.Errorf("ERR Script exceeded the script-time-limit of %d ms", limit.Milliseconds())
}

// Aborted implements script.AbortObserver.
func (r *scriptRun) Aborted(reply string) string {
	if !r.wrote || !r.unit.budget.confined() || r.unit.abandoned {
		return reply
	}
	r.endedBy = strings.TrimRight(reply, ".") + "."
	return r.endedBy + " Its earlier writes stay."
}

// admitWrite is called before each write of a confined script. first is true for its first one. full says that the
// tenant or the node was above its limit when the script began.
func (b *scriptBudget) admitWrite(x *core.Ctx, owner *tenant.Tenant, first, full bool) error {
	keys := x.KS.TenantMemory(x.C.Tenant())
	if !b.wrote {
		b.wrote, b.keysBefore = true, keys
	}
	added, effects := max(keys-b.keysBefore, 0), int64(x.Effects.Size())
	if max(added, effects) > maxTenantWrites {
		return errWriteLimit
	}
	next := int64(lengthOf(x.Args))
	if x.Spec.Is(core.DenyOOM) && (full || added+next >= b.checkedAt+tenant.SmallWork) {
		b.checkedAt = added
		if !owner.MayStore(added, next) {
			return tenant.ErrMemory
		}
		if added+next >= tenant.SmallWork && !owner.Admits(next) { // the keys take from the same free memory
			return tenant.ErrMemory
		}
	}
	if first { // the transaction has reserved the effects of its other commands
		b.otherEffects = max(effects-b.ownEffects, 0)
	}
	effects -= b.otherEffects
	b.ownEffects = effects + next
	if effects+next < b.effects+tenant.SmallWork {
		return nil
	}
	b.effects = effects + next
	return b.reserve(owner)
}

func (b *scriptBudget) reserve(owner *tenant.Tenant) error {
	if !b.memory.Reserve(owner, b.lua+b.effects) {
		return tenant.ErrMemory
	}
	return nil
}

// ReserveMemory implements lua.Reserver.
func (r *scriptRun) ReserveMemory(bytes int) error {
	b := &r.unit.budget
	b.lua = int64(bytes)
	err := b.reserve(r.unit.scope.quota.Tenant())
	if r.long != nil && b.confined() && bytes > 16*tenant.SmallWork && b.waited < b.tenant.TimeLimit() { // it could produce garbage faster than that is collected
		began := time.Now()
		osproc.AwaitCollection()
		b.waited += time.Since(began)
	}
	return err
}

// overtakesGate reports whether long work may start although the global lock is wanted. That request has to wait for a
// tenant's slow script anyway, and other clients would wait just as long behind it.
func (t *scripting) overtakesGate(b scriptBudget) bool {
	return t.scheduler.AnySlow() && (!b.confined() || !b.tenant.Slow(0, true))
}

// pin is Executor.PinAfterGate, except for work that overtakes the global lock.
func (t *scripting) pin(ks *keyspace.Keyspace, x *keyspace.Executor, b scriptBudget, cancel <-chan struct{}) bool {
	for ks.GateWanted() && t.scheduler.MayBecomeSlow() && !t.scheduler.AnySlow() { // that is decided within 20 ms
		x.Leave()
		time.Sleep(time.Millisecond)
		x.Enter()
	}
	if t.overtakesGate(b) {
		x.Pin()
		return true
	}
	return x.PinAfterGate(cancel)
}

func (l *longScript) blocksNode() bool { return l.busy && !l.onlyTenant }

// updateBusyLocked follows a change of a long script, whose tenant may be nil.
func (t *scripting) updateBusyLocked(tenant *store.Tenant) {
	if tenant == nil {
		return
	}
	all, own := int64(0), false
	for _, l := range t.long {
		if l.busy && l.tenant != nil {
			all++
			own = own || l.tenant == tenant
		}
	}
	t.busyOfTenants.Store(all)
	tenant.SetBusy(own)
}

// killableLocked returns the long scripts that a SCRIPT KILL or FUNCTION KILL chooses from. On the node's own port,
// these are the tenants' scripts if there are no others.
func (t *scripting) killableLocked(client *scope, spec *core.Spec) []*longScript {
	tenant := client.tenantScripts()
	own := slices.DeleteFunc(slices.Clone(t.long), func(l *longScript) bool { return l.tenant != tenant })
	if len(own) > 0 || client.forwarded || rootName(spec) == "function" {
		return own
	}
	return slices.Clone(t.long)
}

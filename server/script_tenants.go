package server

import (
	"errors"
	"fmt"
	"slices"

	"clusternode/command"
	"clusternode/internal/script/store"
	"clusternode/keyspace"
)

// A tenant's script unit holds at most one slot, and only until its time limit. It must delay no client of another slot.

// maxTenantWrites bounds the bytes that a unit adds to the data, and to the replication stream. As in Redis, maxmemory
// does not stop a script that has written.
const maxTenantWrites = 256 << 20

const errTenantBusy = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."

var (
	errTenantWrites   = fmt.Errorf("ERR Script exceeded the limit of %d MB of writes", maxTenantWrites>>20)
	errTenantShutdown = errors.New("ERR Script ended, because the server is shutting down")
	errAllSlots       = errors.New("ERR This command is not allowed in a script, or in a transaction with scripts")
)

// outOfTime reports whether a tenant's unit has reached its time limit.
func (u *scriptUnit) outOfTime(now int64) bool {
	return u.tenant != nil && now-u.began >= int64(u.tenant.TimeLimit())
}

func (u *scriptUnit) timeLimitError() error {
	return fmt.Errorf("ERR Script exceeded the script-time-limit of %d ms", u.tenant.TimeLimit().Milliseconds())
}

// wroteTooMuch is called before each write of a tenant's script.
func (u *scriptUnit) wroteTooMuch(x *command.Ctx) bool {
	used := x.KS.TenantMemory(x.C.Tenant())
	if u.maxMemory == 0 {
		u.maxMemory = used + maxTenantWrites
	}
	return used > u.maxMemory || x.Effects.Size() > maxTenantWrites
}

// overtakesGate reports whether long work may start although the global lock is wanted. That request has to wait for a
// tenant's slow script anyway, and other clients would wait just as long behind it. tenant may be nil.
func (t *scripting) overtakesGate(tenant *store.Tenant) bool {
	return t.scheduler.AnySlow() && (tenant == nil || !tenant.Slow(0, true))
}

// pin is Executor.PinAfterGate, except for work that overtakes the global lock.
func (t *scripting) pin(x *keyspace.Executor, tenant *store.Tenant, cancel <-chan struct{}) bool {
	if t.overtakesGate(tenant) {
		x.Pin()
		return true
	}
	return x.PinAfterGate(cancel)
}

// tenantBusy reports whether a script of the client's tenant has exceeded busy-reply-threshold.
func (t *scripting) tenantBusy(c *command.Client) bool {
	return c.Flags&command.ClientTenant != 0 && t.hasBusyScript(c)
}

func (t *scripting) hasBusyScript(c *command.Client) bool {
	return t.busyOfTenants.Load() > 0 && ended(t.tenants.Of(c).Busy())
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
func (t *scripting) killableLocked(x *command.Ctx) []*longScript {
	tenant := t.tenants.Of(x.C)
	own := slices.DeleteFunc(slices.Clone(t.long), func(l *longScript) bool { return l.tenant != tenant })
	if len(own) > 0 || x.C.Has(command.ClientProxied) || rootName(x.Spec) == "function" {
		return own
	}
	return slices.Clone(t.long)
}

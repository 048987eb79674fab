package store

import (
	"slices"

	"clusternode/internal/script"
	"clusternode/keyspace"
	"clusternode/slots"
)

// The functions of a library share its variables, so a lock serializes them. The extra locks of the keyspace are divided
// between the node's libraries and the sharded tenants, so that a tenant's slow function delays nobody else's.
const (
	libraryLocks    = 255
	tenantLocks     = keyspace.ExtraLocks - 1 - libraryLocks
	firstTenantLock = keyspace.CrossSlot + 1 + libraryLocks
)

// FunctionLock returns the lock for the functions of a library. owner is nil unless the library is a tenant's.
func FunctionLock(owner *Tenant, l *script.Library) slots.Slot {
	if owner != nil {
		return owner.functions.lock
	}
	return keyspace.CrossSlot + 1 + slots.Of([]byte(l.Name))%libraryLocks
}

// functionLocks counts the tenants that use each lock.
type functionLocks [tenantLocks]int32

// assign returns the least used lock. A pinned tenant needs none besides its slot, which all of its scripts hold.
func (users *functionLocks) assign(number slots.Tenant) slots.Slot {
	if number.Pinned() {
		return number.Slot()
	}
	at := slices.Index(users[:], slices.Min(users[:]))
	users[at]++
	return firstTenantLock + slots.Slot(at)
}

func (users *functionLocks) release(lock slots.Slot) {
	if lock >= firstTenantLock {
		users[lock-firstTenantLock]--
	}
}

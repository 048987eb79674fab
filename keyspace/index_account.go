package keyspace

import (
	"sync/atomic"

	"clusternode/slots"
)

// indexMemory is the sum of all IndexAccounts, in bytes.
type indexMemory struct{ used, pending atomic.Int64 }

// An IndexAccount counts the memory of an index toward UsedMemory, and toward TenantMemory if its
// database belongs to a tenant. It is not safe for concurrent use.
type IndexAccount struct {
	ks            *Keyspace
	tenant        *tenantData // nil for an ordinary database
	used, pending int64
}

// NewIndexAccount opens an account for an index of a database.
func (ks *Keyspace) NewIndexAccount(db int) *IndexAccount {
	a := &IndexAccount{ks: ks}
	if t := slots.TenantOf(db); t != 0 {
		ks.mu.Lock()
		defer ks.mu.Unlock()
		a.tenant = ks.dbs.addTenantLocked(t)
		a.tenant.accounts++
	}
	return a
}

// Set records that the index uses some bytes, of which pending will be freed without any eviction.
func (a *IndexAccount) Set(used, pending int64) {
	sum := &a.ks.indexes
	if pending > a.pending { // in either order, the difference of the sums is never too high
		sum.pending.Add(pending - a.pending)
		sum.used.Add(used - a.used)
	} else {
		sum.used.Add(used - a.used)
		sum.pending.Add(pending - a.pending)
	}
	if a.tenant != nil {
		a.tenant.indexes.Add(used - pending - (a.used - a.pending))
	}
	a.used, a.pending = used, pending
}

// Close takes the index out of the sums.
func (a *IndexAccount) Close() {
	a.Set(0, 0)
	if a.tenant != nil {
		a.ks.mu.Lock()
		defer a.ks.mu.Unlock()
		a.tenant.accounts--
	}
}

package keyspace

import "clusternode/slots"

// TenantMemory returns the bytes of a tenant's keys, values and hash tables. Deleted data that is not
// freed yet does not count. It takes no lock, and is cheap enough to call for each command.
func (ks *Keyspace) TenantMemory(t slots.Tenant) int64 {
	o := ks.dbs.tenant(t)
	if o == nil {
		return 0
	}
	pending := int64(0)
	for i := range o.dbs {
		if d := o.dbs[i].Load(); d != nil {
			pending += d.pending.Load()
		}
	}
	return max(o.used.Load()-pending, 0) // read last, so that concurrent freeing cannot inflate the result
}

// AcceptsTenants is Options.Tenants.
func (ks *Keyspace) AcceptsTenants() bool { return ks.tenants }

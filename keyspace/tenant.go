package keyspace

import (
	"iter"
	"unsafe"

	"clusternode/slots"
)

// TenantMemory returns the bytes of a tenant's keys, values, hash tables and indexes. Deleted data that is not
// freed yet does not count. Compressed values count with their plain size, which is the same on all nodes of a shard.
// It takes no lock, and is cheap enough to call for each command.
func (ks *Keyspace) TenantMemory(t slots.Tenant) int64 {
	o := ks.dbs.tenant(t)
	if o == nil {
		return 0
	}
	pending := int64(0)
	for i := range o.dbs {
		if d := o.dbs[i].Load(); d != nil {
			pending += d.pending.Load() - d.saving()
		}
	}
	return o.indexes.Load() + max(o.used.Load()-pending, 0) // read last, so that concurrent freeing cannot inflate the result
}

// TenantSaving returns by how many bytes a tenant's real memory is below TenantMemory, because of compression.
func (ks *Keyspace) TenantSaving(t slots.Tenant) (bytes int64) {
	for _, d := range ks.dbs.of(t) {
		bytes += d.saving()
	}
	return bytes
}

// AcceptsTenants is Options.Tenants.
func (ks *Keyspace) AcceptsTenants() bool { return ks.tenants }

// TenantExceeds reports whether TenantMemory is above limit. It is cheaper while there is room.
func (ks *Keyspace) TenantExceeds(t slots.Tenant, limit int64) bool {
	o := ks.dbs.tenant(t)
	mayExceed := o != nil && (o.used.Load()+o.indexes.Load() > limit || ks.compression.used.Load())
	return mayExceed && ks.TenantMemory(t) > limit
}

// TenantSize returns the number of a tenant's keys, including those of hidden slots.
func (ks *Keyspace) TenantSize(t slots.Tenant) (keys int) {
	for _, d := range ks.dbs.of(t) {
		keys += int(d.keys())
	}
	return keys
}

// Tenants yields the tenants whose databases have been used, in ascending order. They may have no keys.
func (ks *Keyspace) Tenants() iter.Seq[slots.Tenant] {
	return func(yield func(slots.Tenant) bool) {
		for _, o := range ks.dbs.allTenants() {
			if !yield(o.number) {
				return
			}
		}
	}
}

// flushPinned is FlushDB for a pinned tenant. The database stays, because others may use it without the slot's lock.
func (d *database) flushPinned() (keys int) {
	if p := d.existing(slots.OfDatabase(d.index)); p != nil {
		keys = p.Len()
		p.Clear()
		d.expiry.avgTTL.Store(0)
		d.forgetDictionaries()
	}
	return keys
}

// clearedBytes estimates what Clear will free in a tenant's database. It must stop counting against the tenant's
// limit at once, or the next write would be refused or would evict keys.
func (p *Part) clearedBytes() int64 {
	switch t := slots.TenantOf(p.db.index); {
	case t == 0:
		return 0
	case t.Pinned(): // the partition has the arena to itself
		s := p.arena.Stats()
		return max(s.Entries+s.Tables-p.db.pending.Load(), 0)
	}
	return p.Bytes()
}

// clearedSaving is clearedBytes for what compression has saved, which counts against a tenant's limit too.
func (p *Part) clearedSaving() int64 {
	switch t := slots.TenantOf(p.db.index); {
	case t == 0 || p.db.saving() == 0:
		return 0
	case t.Pinned():
		return p.db.saving()
	}
	return p.sum(func(e Entry) int64 { return int64(e.saving()) })
}

// unused reports whether a database can be dropped without anybody noticing.
func (d *database) unused() bool {
	return d.keys() == 0 && d.guests.Load() == 0 && d.watched.next(0) == slots.Count
}

// UnusedBytes returns the Go heap that DropUnused would free for one of Tenants. Reads create databases and partitions too.
func (ks *Keyspace) UnusedBytes(t slots.Tenant) (n int64) {
	entry := int64(unsafe.Sizeof(tenantData{}))
	for _, d := range ks.dbs.of(t) {
		if d.unused() {
			n += d.fixed.Load()
		} else {
			entry = 0
		}
	}
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if o := ks.dbs.tenant(t); o != nil && o.accounts > 0 {
		return n
	}
	return n + entry
}

// DropUnused frees a tenant's empty databases, and with the last one its entry in the table. The caller holds the gate.
func (ks *Keyspace) DropUnused(t slots.Tenant) {
	inUse := false
	for db, d := range ks.dbs.of(t) {
		if d.unused() {
			ks.replaceDB(db)
		} else {
			inUse = true
		}
	}
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if o := ks.dbs.tenant(t); o != nil && o.accounts > 0 {
		return
	}
	if !inUse && len(ks.staged) == 0 { // staged databases are accounted in the same entry
		ks.dbs.removeTenantLocked(t)
	}
}

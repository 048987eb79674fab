package keyspace

import (
	"cmp"
	"iter"
	"slices"
	"sync/atomic"

	"clusternode/slots"
)

// dbTable finds databases by number. Readers take no lock. A database is added under ks.mu, and
// replaced or removed under the gate.
type dbTable struct {
	ordinary []atomic.Pointer[database]
	tenants  atomic.Pointer[tenantTable] // nil until a tenant's database is used
}

// tenantTable holds the tenants whose databases have been used. It is changed under ks.mu.
type tenantTable struct {
	buckets [slots.Count]sharedList[*tenantData]
	sorted  sharedList[*tenantData]
	// inGroup has, for each partGroup, the ascending numbers of the databases that have ever created it.
	inGroup [slots.Count / groupParts]sharedList[int32]
}

// tenantData is what the keyspace has of one tenant.
type tenantData struct {
	number slots.Tenant
	dbs    [slots.TenantDatabases]atomic.Pointer[database]
	used   atomic.Int64 // bytes of live blocks in its arenas, including staged ones

	flushesBegun, flushesEnded atomic.Uint64 // see BeginPartialFlush

	indexes  atomic.Int64 // bytes of its IndexAccounts that are not pending
	accounts int          // open IndexAccounts; guarded by ks.mu
}

// sharedList is a copy-on-write slice with one writer at a time.
type sharedList[T any] struct{ p atomic.Pointer[[]T] }

func (l *sharedList[T]) load() []T {
	if p := l.p.Load(); p != nil {
		return *p
	}
	return nil
}

func (l *sharedList[T]) insert(i int, v T) {
	old := l.load()
	next := slices.Concat(old[:i], []T{v}, old[i:])
	l.p.Store(&next)
}

func (l *sharedList[T]) remove(match func(T) bool) {
	if old := l.load(); slices.ContainsFunc(old, match) {
		next := slices.DeleteFunc(slices.Clone(old), match)
		l.p.Store(&next)
	}
}

func (t *tenantTable) bucket(n slots.Tenant) *sharedList[*tenantData] {
	return &t.buckets[uint32(n)/slots.TenantDatabases%slots.Count]
}

func (t *tenantTable) group(s slots.Slot) *sharedList[int32] {
	return &t.inGroup[s/shards/groupParts*shards+s%shards]
}

// tenantRank returns the index of the first tenant whose number is at least n.
func tenantRank(sorted []*tenantData, n slots.Tenant) int {
	i, _ := slices.BinarySearchFunc(sorted, n, func(o *tenantData, n slots.Tenant) int { return cmp.Compare(o.number, n) })
	return i
}

// get returns a database, or nil if it does not exist.
func (t *dbTable) get(db int) *database {
	if uint(db) < uint(len(t.ordinary)) {
		return t.ordinary[db].Load()
	}
	return t.tenantDB(db)
}

func (t *dbTable) tenantDB(db int) *database {
	if o := t.tenant(slots.TenantOf(db)); o != nil {
		return o.dbs[uint(db)%slots.TenantDatabases].Load()
	}
	return nil
}

func (t *dbTable) tenant(n slots.Tenant) *tenantData {
	if tt := t.tenants.Load(); tt != nil {
		for _, o := range tt.bucket(n).load() {
			if o.number == n {
				return o
			}
		}
	}
	return nil
}

func (t *dbTable) allTenants() []*tenantData {
	if tt := t.tenants.Load(); tt != nil {
		return tt.sorted.load()
	}
	return nil
}

// addTenantLocked returns a tenant's entry, and creates it if necessary. ks.mu is held.
func (t *dbTable) addTenantLocked(n slots.Tenant) *tenantData {
	if o := t.tenant(n); o != nil {
		return o
	}
	if t.tenants.Load() == nil {
		t.tenants.Store(new(tenantTable))
	}
	tt, o := t.tenants.Load(), &tenantData{number: n}
	tt.bucket(n).insert(0, o)
	tt.sorted.insert(tenantRank(tt.sorted.load(), n), o)
	return o
}

// removeTenantLocked removes the entry of a tenant that has no database. ks.mu is held.
func (t *dbTable) removeTenantLocked(n slots.Tenant) {
	tt := t.tenants.Load()
	if tt == nil {
		return
	}
	same := func(o *tenantData) bool { return o.number == n }
	tt.bucket(n).remove(same)
	tt.sorted.remove(same)
	for i := range tt.inGroup {
		tt.inGroup[i].remove(func(db int32) bool { return slots.TenantOf(int(db)) == n })
	}
}

// setLocked stores a database, or removes it if d is nil. ks.mu is held.
func (t *dbTable) setLocked(db int, d *database) {
	if n := slots.TenantOf(db); n != 0 {
		t.addTenantLocked(n).dbs[slots.ShownDB(db)].Store(d)
	} else {
		t.ordinary[db].Store(d)
	}
}

// setDB replaces a served database, under the gate.
func (ks *Keyspace) setDB(db int, d *database) {
	ks.mu.Lock()
	observers := ks.observers[db]
	d.setObservers(observers)
	d.setServed(true)
	ks.dbs.setLocked(db, d)
	ks.mu.Unlock()
	reportReplacement(observers)
}

// yieldDBs yields the existing databases of a list that starts with number first, from number from on.
func yieldDBs(list []atomic.Pointer[database], first, from int, yield func(int, *database) bool) bool {
	for i := max(from-first, 0); i < len(list); i++ {
		if d := list[i].Load(); d != nil && !yield(first+i, d) {
			return false
		}
	}
	return true
}

// from yields the existing databases whose numbers are at least db, in ascending order.
func (t *dbTable) from(db int) iter.Seq2[int, *database] {
	return func(yield func(int, *database) bool) {
		if !yieldDBs(t.ordinary, 0, db, yield) {
			return
		}
		tenants := t.allTenants()
		for _, o := range tenants[tenantRank(tenants, slots.TenantOf(db)):] {
			if !yieldDBs(o.dbs[:], int(o.number), db, yield) {
				return
			}
		}
	}
}

func (t *dbTable) all() iter.Seq2[int, *database] { return t.from(0) }

// around is all, but starts at number first and wraps around.
func (t *dbTable) around(first int) iter.Seq2[int, *database] {
	return func(yield func(int, *database) bool) {
		for db, d := range t.from(first) {
			if !yield(db, d) {
				return
			}
		}
		for db, d := range t.all() {
			if db >= first || !yield(db, d) {
				return
			}
		}
	}
}

// of yields the existing databases of a tenant, or the ordinary ones if n is 0.
func (t *dbTable) of(n slots.Tenant) iter.Seq2[int, *database] {
	return func(yield func(int, *database) bool) {
		if n == 0 {
			yieldDBs(t.ordinary, 0, 0, yield)
		} else if o := t.tenant(n); o != nil {
			yieldDBs(o.dbs[:], int(n), 0, yield)
		}
	}
}

func numbersOf(dbs iter.Seq2[int, *database]) iter.Seq[int] {
	return func(yield func(int) bool) {
		dbs(func(db int, _ *database) bool { return yield(db) })
	}
}

// AllDBs yields the numbers of the existing databases in ascending order, including those of tenants.
// A database exists once it has been used, so it may be empty. AllDBs takes no lock.
func (ks *Keyspace) AllDBs() iter.Seq[int] { return numbersOf(ks.dbs.all()) }

// TenantDBs is AllDBs for one tenant, or for the ordinary databases if t is 0.
func (ks *Keyspace) TenantDBs(t slots.Tenant) iter.Seq[int] { return numbersOf(ks.dbs.of(t)) }

// Empty reports whether no database has keys, including those of tenants.
func (ks *Keyspace) Empty() bool { return !ks.hasKeysFrom(0) }

// HasTenantKeys reports whether any tenant has keys.
func (ks *Keyspace) HasTenantKeys() bool { return ks.hasKeysFrom(slots.FirstTenantDB) }

func (ks *Keyspace) hasKeysFrom(db int) bool {
	for _, d := range ks.dbs.from(db) {
		if d.keys() > 0 {
			return true
		}
	}
	return false
}

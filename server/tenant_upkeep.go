package server

import (
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/datasafety/discard"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/slots"
)

const (
	// upkeepPeriod is how soon the keys of a removed tenant are found after a load, a migration or a failover.
	upkeepPeriod = time.Second
	// A tenant's empty databases are dropped once in tidyRounds periods, if they take tidyBytes. That needs the global lock.
	tidyRounds = 30
	tidyBytes  = 64 << 10
)

// tenantUpkeep does the work on tenants' data that no command asks for: it enforces lowered limits, deletes the keys of
// removed tenants and frees unused databases.
type tenantUpkeep struct {
	env     *core.Env
	changed chan struct{}
	// mayDelete reports whether the node may delete keys of its own accord.
	mayDelete func() bool
	evict     func(slots.Tenant)
	// staleSelect reports whether the last tenant is gone, but this primary's stream still has its database selected. New
	// AOF files and snapshots would name that database, which prevents a rollback. drop selects database 0 then.
	staleSelect func() bool
	// drop deletes the keys of those tenants that are removed, and frees the empty databases of all.
	drop func([]slots.Tenant)
	// tables returns the memory of a tenant's cached scripts and tracking table.
	tables      func(*tenant.Tenant) int64
	charged     []*tenant.Tenant // by chargeTables
	overShare   []*tenant.Tenant // at that time
	dropCursors func(slots.Tenant)
}

// startTenantUpkeep starts a tenantUpkeep, which sleeps until the cluster has tenants.
func (s *Server) startTenantUpkeep() {
	u := &tenantUpkeep{env: &s.env, changed: make(chan struct{}, 1), evict: s.evictOn}
	u.mayDelete = func() bool { return !s.Replica() && s.mayEvict(time.Now().UnixMilli()) }
	u.staleSelect = func() bool {
		stream := s.repl.Stream
		return len(s.env.Tenants.All()) == 0 && stream.Active() && stream.DB() >= slots.FirstTenantDB && u.mayDelete()
	}
	u.dropCursors = s.search.Executor.DropCursorsOf
	u.tables = func(t *tenant.Tenant) int64 {
		return s.scripting.tenants.CacheBytes(t) + s.tracking.TableBytes(t.Number())
	}
	u.drop = func(tenants []slots.Tenant) {
		s.pool.use(func(w *worker) {
			w.x.Exclusive(func() {
				for _, t := range tenants {
					var effects core.Effects
					if keys := u.purge(t, &effects); keys > 0 {
						w.meter.keys.Dirty += int64(keys)
						s.log.Notice("Deleted %d keys of the removed tenant with number %d", keys, t)
						if s.repl.feedsReplicas() {
							s.repl.archive.Flushing()
							s.appendAlone(&effects)
						}
					}
					s.ks.DropUnused(t)
				}
				if u.staleSelect() {
					var effects core.Effects
					effects.Add(0, []byte("PING"))
					s.appendAlone(&effects)
				}
			})
		})
	}
	s.env.Tenants.Watch(func() {
		if len(s.env.Tenants.All()) > 0 {
			s.repl.primary.DisconnectStandalone()
		}
		select {
		case u.changed <- struct{}{}:
		default:
		}
	})
	s.tasks.Go(func() {
		if s.awaitRecovery() {
			u.run(s.life.stopping)
		}
	})
}

func (u *tenantUpkeep) run(stopping <-chan struct{}) {
	for round := 1; ; round++ {
		u.chargeTables()
		if round%tidyRounds == 0 { // one large job must not slow its queue forever
			for _, t := range u.env.Tenants.All() {
				t.LargeElements.Clear()
			}
		}
		var next <-chan time.Time
		if u.look(round%tidyRounds == 0) || u.env.Cluster.View().Shared().State.UsesTenants() {
			next = time.After(osproc.Aligned(upkeepPeriod))
		}
		select {
		case <-stopping:
			return
		case <-u.changed:
		case <-next:
		}
	}
}

func (u *tenantUpkeep) chargeTables() {
	all := u.env.Tenants.All()
	for _, t := range u.charged {
		if u.env.Tenants.Find(t.Number()) != t {
			t.SetTables(0)
		}
	}
	var over []*tenant.Tenant
	for _, t := range all {
		t.SetTables(u.tables(t))
		if t.WorkingMemory() < tenant.SmallWork || t.Room(0) >= 0 {
			continue
		}
		over = append(over, t)
		if slices.Contains(u.overShare, t) { // closing its connections has not helped
			u.dropCursors(t.Number())
		}
	}
	u.charged, u.overShare = all, over
}

// look does one round, and reports whether the keyspace has tenants.
func (u *tenantUpkeep) look(tidy bool) (found bool) {
	ks, mayDelete := u.env.KS, u.mayDelete()
	var due []slots.Tenant
	for t := range ks.Tenants() {
		found = true
		if u.env.Tenants.Removed(t) {
			if ks.UnusedBytes(t) > 0 || ks.TenantSize(t) > 0 && u.mayPurge(t) {
				due = append(due, t)
			}
			continue
		}
		if tidy && ks.UnusedBytes(t) >= tidyBytes {
			due = append(due, t)
		}
		limit := tenantLimit(u.env, t)
		if mayDelete && limit > 0 && ks.TenantExceeds(t, limit) && ks.HasVictims(t, keyspace.PolicyOf(u.env.TenantPolicy(t.DB(0)))) {
			u.evict(t)
		}
	}
	if len(due) > 0 || u.staleSelect() {
		u.drop(due)
	}
	return found
}

// mayPurge reports whether a tenant's keys can be deleted now. A replica waits for its primary, and a primary for the end
// of an import, because later commands of those streams may need the keys.
func (u *tenantUpkeep) mayPurge(t slots.Tenant) bool {
	v := u.env.Cluster.View()
	imported := v.Incoming != nil && (!t.Pinned() || v.Incoming.Has(t.Slot()))
	needed := !u.env.Tenants.Removed(t) || imported || !u.mayDelete()
	return discard.Decide(discard.Evidence{Path: discard.Tenant, Needed: needed, RolledBack: v.RolledBack()}).Allows()
}

// purge deletes the keys of a tenant if it is removed, and returns their number. The caller holds the gate.
func (u *tenantUpkeep) purge(t slots.Tenant, effects *core.Effects) (keys int) {
	if !u.mayPurge(t) {
		return 0
	}
	for db := range u.env.KS.TenantDBs(t) {
		keys += u.env.KS.FlushDB(db, true)
		effects.Add(db, []byte("FLUSHDB"))
	}
	return keys
}

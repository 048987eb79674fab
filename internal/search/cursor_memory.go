package search

import (
	"cmp"

	"clusternode/internal/tenant"
	"clusternode/slots"
)

// cursorsFit implements cursor.Fits. A cursor cannot be evicted, so cursors get only half of each limit.
func (s *Service) cursorsFit(db int, sizes map[int]int64) bool {
	env := s.options.Env
	owner, bytes := env.Tenants.OfDB(db), int64(0)
	for other, size := range sizes {
		if env.Tenants.OfDB(other) == owner {
			bytes += size
		}
	}
	within := func(limit int64) bool { return limit <= 0 || bytes <= limit/2 }
	if owner != nil {
		def := owner.Definition()
		limit := cmp.Or(env.TenantLimit(def), def.MaxMemory) // a node without the tenant's slots has cursors too
		if !within(limit) || !owner.Admits(bytes) {
			return false
		}
	}
	return within(env.Settings.MaxMemory.Load())
}

// cursorAccounts returns execute.Options.ChargeCursors. A tenant's cursors are working memory, and evict no keys.
func (s *Service) cursorAccounts() func(db int, bytes int64) {
	type account struct {
		bytes  int64
		charge tenant.Charge
	}
	accounts := map[int]account{}
	return func(db int, bytes int64) {
		if slots.TenantOf(db) == 0 {
			s.Indexer.Charge(db, bytes)
			return
		}
		a := accounts[db]
		a.bytes += bytes
		a.charge.Set(s.options.Env.Tenants.OfDB(db), a.bytes)
		accounts[db] = a
		if a.bytes == 0 {
			delete(accounts, db)
		}
	}
}

package search

import (
	"cmp"

	"clusternode/internal/tenant"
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
		if !within(limit) {
			return false
		}
	}
	return within(env.Settings.MaxMemory.Load()) && env.Tenants.Account(db).Admits(bytes)
}

// cursorAccounts returns execute.Options.ChargeCursors. Cursors are working memory, and evict no keys.
func (s *Service) cursorAccounts() func(db int, bytes int64) {
	type account struct {
		bytes  int64
		charge tenant.Charge
	}
	accounts := map[int]account{}
	return func(db int, bytes int64) {
		a := accounts[db]
		a.bytes += bytes
		owner := s.options.Env.Tenants.Account(db)
		owner.NoteCursors(bytes)
		a.charge.Set(owner, a.bytes)
		accounts[db] = a
		if a.bytes == 0 {
			delete(accounts, db)
		}
	}
}

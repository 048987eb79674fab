package tracking

import (
	"sync"
	"sync/atomic"

	"clusternode/slots"
)

// MaxTenantBytes bounds the table of one tenant, whose keys can have any length.
const MaxTenantBytes = 32 << 20

// Space is what the clients of one tenant track, or those of tenant 0.
type Space struct {
	Tenant   slots.Tenant // constant
	Table    Table
	Prefixes Prefixes
	Trimming atomic.Bool // a goroutine brings the table below its limit

	clients int // see Spaces.Join
}

// Exceeds reports whether the table is too large. If maxKeys is 0, the number of keys has no limit.
func (s *Space) Exceeds(maxKeys int64) bool {
	keys := s.Table.Keys()
	return maxKeys > 0 && keys > maxKeys || s.Tenant != 0 && keys > 0 && s.Table.Bytes() > MaxTenantBytes
}

// Spaces holds the spaces of a node. The zero value is ready for use.
type Spaces struct {
	Ordinary Space    // of the clients that are no tenant
	tenants  sync.Map // slots.Tenant to *Space, while it has clients
}

// OfDB returns the space for the keys of a database, or nil if nobody can be tracking them.
func (s *Spaces) OfDB(db int) *Space {
	if db < slots.FirstTenantDB {
		return &s.Ordinary
	}
	found, _ := s.tenants.Load(slots.TenantOf(db))
	space, _ := found.(*Space)
	return space
}

// Join adds a client to a tenant's space. Calls of Join and Leave must not overlap.
func (s *Spaces) Join(t slots.Tenant) *Space {
	space := s.OfDB(t.DB(0))
	if space == nil {
		space = &Space{Tenant: t}
		s.tenants.Store(t, space)
	}
	space.clients++
	return space
}

// Leave removes a client, and frees the space with the last one.
func (s *Spaces) Leave(space *Space) {
	if space.clients--; space.clients == 0 {
		space.Table.Clear()
		s.tenants.Delete(space.Tenant)
	}
}

// All iterates over the spaces.
func (s *Spaces) All(yield func(*Space) bool) {
	if yield(&s.Ordinary) {
		s.tenants.Range(func(_, space any) bool { return yield(space.(*Space)) })
	}
}

// Totals are sums over all spaces.
type Totals struct{ Keys, Items, Prefixes int64 }

// Totals returns the current sums.
func (s *Spaces) Totals() (sum Totals) {
	for space := range s.All {
		sum.Keys += space.Table.Keys()
		sum.Items += space.Table.Items()
		sum.Prefixes += space.Prefixes.Len()
	}
	return sum
}

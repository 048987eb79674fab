package tenant

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/tenant/cmdstats"
	"clusternode/slots"
)

// Tenant is a tenant on one node. It stays the same while its definition changes. Any goroutine may use it.
type Tenant struct {
	definition atomic.Pointer[Definition]
	libraries  atomic.Pointer[string]
	Stats      Stats
	// LargeElements are the keys that probably have an element of megabytes.
	LargeElements KeyHints

	connections        atomic.Int64 // see Connection
	commands, messages Budget
	places, waits      chan struct{}

	ledger   *Ledger
	working  atomic.Int64 // see memory.go
	tables   atomic.Int64 // see SetTables
	cursors  atomic.Int64 // see NoteCursors
	unpaid   atomic.Int64 // by its closed connections
	written  written      // see writers.go
	writes   Budget
	shortage atomic.Pointer[time.Time] // see shortage.go
}

// Stats are a tenant's counters on one node.
type Stats struct {
	Clients, Rejected atomic.Int64 // logged in at this node's proxy now; logins refused by maxclients
	Blocked           atomic.Int64 // clients in a blocking command on this node
	Logins, Commands  atomic.Int64
	Throttled         atomic.Int64 // commands that were delayed
	Refused           atomic.Int64 // commands, transactions and scripts for which the node had no room
	EvictedClients    atomic.Int64
	Hits, Misses      atomic.Int64
	Expired, Evicted  atomic.Int64 // keys
	ByCommand         cmdstats.Table
}

// Definition returns the current definition, which must not be changed.
func (t *Tenant) Definition() *Definition { return t.definition.Load() }

// Libraries returns the FUNCTION DUMP payload of the tenant's libraries, or "" if it has none or is nil.
func (t *Tenant) Libraries() string {
	if t == nil || t.libraries.Load() == nil {
		return ""
	}
	return *t.libraries.Load()
}

// Number returns the tenant's number, or 0 for a nil Tenant.
func (t *Tenant) Number() slots.Tenant {
	if t == nil {
		return 0
	}
	return t.Definition().Number
}

// Registry holds the tenants that a node knows. Lookups take no lock. The zero value is empty and unconfirmed.
type Registry struct {
	index  atomic.Pointer[index]
	Ledger Ledger

	changing sync.Mutex
	watchers *[]func() // a pointer keeps core.Env comparable
}

// State is what the shared state says about tenants.
type State struct {
	Tenants []Definition
	// Confirmed is false while the state may be older than the cluster's. No tenant can log in then.
	Confirmed bool
	// Removed reports whether a number belonged to a tenant that was removed. It may be nil.
	Removed func(slots.Tenant) bool
	// Libraries returns the value for Tenant.Libraries. It may be nil.
	Libraries func(slots.Tenant) string
}

// index is immutable.
type index struct {
	all        []*Tenant
	byNumber   map[slots.Tenant]*Tenant
	byPassword map[string]*Tenant
	confirmed  bool
	removed    func(slots.Tenant) bool
}

var emptyIndex index

func (r *Registry) current() *index {
	if x := r.index.Load(); x != nil {
		return x
	}
	return &emptyIndex
}

// Apply replaces the tenants, and then calls the watchers. Those whose ID and number stay keep their Tenant.
func (r *Registry) Apply(s State) {
	r.changing.Lock()
	defer r.changing.Unlock()
	next := &index{byNumber: map[slots.Tenant]*Tenant{}, byPassword: map[string]*Tenant{}, confirmed: s.Confirmed, removed: s.Removed}
	for _, d := range s.Tenants {
		t := r.Find(d.Number)
		if t == nil || t.Definition().ID != d.ID {
			t = &Tenant{places: make(chan struct{}, 1), waits: make(chan struct{}, 4), ledger: &r.Ledger}
			if !d.Number.Pinned() { // its commands can run in parallel
				t.places = make(chan struct{}, 2)
			}
		}
		if old := t.definition.Swap(&d); old != nil && old.RateLimit != d.RateLimit {
			t.commands.spentUntil.Store(0)
		}
		// An unchanged payload keeps its address, so that comparing it with an earlier result takes constant time.
		if s.Libraries != nil && s.Libraries(d.Number) != t.Libraries() {
			t.libraries.Store(new(s.Libraries(d.Number)))
		}
		next.all, next.byNumber[d.Number] = append(next.all, t), t
		for _, hash := range d.Passwords {
			next.byPassword[hash] = t
		}
	}
	slices.SortFunc(next.all, func(a, b *Tenant) int { return strings.Compare(a.Definition().Name, b.Definition().Name) })
	r.index.Store(next)
	if r.watchers != nil {
		for _, changed := range *r.watchers {
			changed()
		}
	}
}

// Watch registers a function that runs after each Apply, even if nothing has changed. It must not wait for long.
func (r *Registry) Watch(changed func()) {
	r.changing.Lock()
	defer r.changing.Unlock()
	if r.watchers == nil {
		r.watchers = new([]func())
	}
	*r.watchers = append(*r.watchers, changed)
}

// All returns the tenants, sorted by name. The slice must not be changed.
func (r *Registry) All() []*Tenant { return r.current().all }

// Find returns the tenant with a number, or nil.
func (r *Registry) Find(number slots.Tenant) *Tenant { return r.current().byNumber[number] }

// OfDB returns the tenant of a database, or nil. A node can have keys of a tenant that it does not know yet.
func (r *Registry) OfDB(db int) *Tenant {
	if db < slots.FirstTenantDB {
		return nil
	}
	return r.Find(slots.TenantOf(db))
}

// CountBlocked adds to the blocked clients of a database's tenant, if it has one.
func (r *Registry) CountBlocked(db int, delta int64) {
	if t := r.OfDB(db); t != nil {
		t.Stats.Blocked.Add(delta)
	}
}

// WithPassword returns the tenant that has a password, or nil.
func (r *Registry) WithPassword(password string) *Tenant {
	return r.current().byPassword[HashPassword(password)]
}

// Authenticate returns the tenant of a login, or nil. A client that has no user name logs in as the default user.
func (r *Registry) Authenticate(user, password string) *Tenant {
	if len(r.All()) == 0 {
		return nil
	}
	if t := r.WithPassword(password); t != nil && (user == "default" || user == t.Definition().Name) {
		return t
	}
	return nil
}

// Confirmed is State.Confirmed.
func (r *Registry) Confirmed() bool { return r.current().confirmed }

// Removed reports whether the keys under a number may be deleted. It is false for a number that is only unknown.
func (r *Registry) Removed(number slots.Tenant) bool {
	x := r.current()
	return x.confirmed && x.removed != nil && x.byNumber[number] == nil && x.removed(number)
}

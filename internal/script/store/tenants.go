package store

import (
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/internal/script/locks"
	"clusternode/internal/sys/chans"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
)

// checkTenantsEvery is checkEvery for tenants, of which there may be thousands. A peer fetches what it needs earlier.
const checkTenantsEvery = time.Second

// Tenant is the scripting state of one tenant on a node.
type Tenant struct {
	*Replicator
	locks.History

	busy      atomic.Pointer[chan struct{}]
	removed   atomic.Bool
	functions tenantFunctions
}

// Name returns the tenant's name.
func (t *Tenant) Name() string { return t.owner.Definition().Name }

// TimeLimit returns the tenant's script-time-limit. A removed tenant has no time.
func (t *Tenant) TimeLimit() time.Duration {
	if t.owner == nil || t.removed.Load() {
		return 0
	}
	return time.Duration(t.owner.Definition().ScriptTimeLimit) * time.Millisecond
}

// WritingTimeLimit is TimeLimit for a script that has written.
func (t *Tenant) WritingTimeLimit() time.Duration {
	if t.TimeLimit() == 0 {
		return 0
	}
	return time.Duration(t.owner.Definition().WritingScriptTimeLimit()) * time.Millisecond
}

// Busy returns a channel that is closed while the tenant's clients get BUSY.
func (t *Tenant) Busy() <-chan struct{} { return *t.busy.Load() }

// SetBusy changes that state. Calls must not overlap.
func (t *Tenant) SetBusy(on bool) {
	select {
	case <-t.Busy():
		if !on {
			t.busy.Store(new(make(chan struct{})))
		}
	default:
		if on {
			close(*t.busy.Load())
		}
	}
}

// Tenants has the states of the tenants that have needed one.
type Tenants struct {
	registry *tenant.Registry
	ordinary *Replicator // for the clients that are no tenant
	states   sync.Map    // *tenant.Tenant to *Tenant; a number could be reused
	used     chan struct{}

	mu        sync.Mutex // held to add or remove a state; comes before the lock of a Replicator
	alone     bool
	lockUsers functionLocks
}

// NewTenants returns states whose replicators have the same peers as ordinary.
func NewTenants(registry *tenant.Registry, ordinary *Replicator) *Tenants {
	ts := &Tenants{registry: registry, ordinary: ordinary, used: make(chan struct{}, 1)}
	registry.Watch(ts.prune)
	return ts
}

// For returns the state of a tenant, or nil if owner is nil.
func (ts *Tenants) For(owner *tenant.Tenant) *Tenant {
	if owner == nil {
		return nil
	}
	return ts.open(owner)
}

// CacheBytes returns the memory of a tenant's cached scripts and compiled libraries.
func (ts *Tenants) CacheBytes(owner *tenant.Tenant) int64 {
	state, ok := ts.states.Load(owner)
	if !ok {
		return 0
	}
	t := state.(*Tenant)
	bytes := t.Cache().Stats().Bytes
	for _, l := range t.Functions().Libraries() {
		bytes += l.TenantBytes()
	}
	return bytes
}

// Replicator returns the replicator of a client's scripts.
func (ts *Tenants) Replicator(c *core.Client) *Replicator {
	if !c.Has(core.ClientTenant) {
		return ts.ordinary
	}
	return ts.Of(c).Replicator
}

// Of returns the state of the tenant that a client is logged in as.
func (ts *Tenants) Of(c *core.Client) *Tenant { return ts.open(ts.registry.Find(c.Tenant())) }

// open returns a temporary state for a tenant that has been removed. owner may be nil then.
func (ts *Tenants) open(owner *tenant.Tenant) *Tenant {
	if t, ok := ts.states.Load(owner); ok {
		return t.(*Tenant)
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t := &Tenant{Replicator: NewReplicator(script.NewTenantCache(), func() []Peer { return nil })}
	t.busy.Store(new(make(chan struct{})))
	if !ts.exists(owner) {
		return t
	}
	t.owner, t.reachable, t.alone = owner, ts.ordinary.reachable, ts.alone
	stored, exists := ts.states.Load(owner)
	if !exists {
		t.functions.lock = ts.lockUsers.assign(owner.Number())
		ts.states.Store(owner, t)
		stored = t
	}
	chans.Notify(ts.used)
	return stored.(*Tenant)
}

func (ts *Tenants) exists(owner *tenant.Tenant) bool {
	return owner != nil && ts.registry.Find(owner.Definition().Number) == owner
}

func (ts *Tenants) all(yield func(*Tenant) bool) {
	ts.states.Range(func(_, t any) bool { return yield(t.(*Tenant)) })
}

// prune frees the scripts of removed tenants.
func (ts *Tenants) prune() {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for t := range ts.all {
		if !ts.exists(t.owner) {
			ts.states.Delete(t.owner)
			ts.lockUsers.release(t.functions.lock)
			t.removed.Store(true)
			t.stop()
		}
	}
}

// SetAlone calls SetAlone of all replicators, including the ordinary one.
func (ts *Tenants) SetAlone(alone bool) {
	ts.ordinary.SetAlone(alone)
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if alone == ts.alone {
		return
	}
	ts.alone = alone
	for t := range ts.all {
		t.SetAlone(alone)
	}
}

// Answer passes a peer's request to its replicator. It fails for an unknown tenant, so that the peer repeats an offer.
func (ts *Tenants) Answer(from Peer, request []byte) []byte {
	var to address
	if json.Unmarshal(request, &to) != nil {
		return nil
	}
	if to.Tenant == 0 {
		return ts.ordinary.Answer(from, request)
	}
	owner := ts.registry.Find(to.Tenant)
	if owner == nil || owner.Definition().ID != to.TenantID {
		return nil
	}
	return ts.open(owner).Answer(from, request)
}

// Run is Replicator.Run for all tenants. It also frees their outdated libraries.
func (ts *Tenants) Run(stopping <-chan struct{}) {
	select {
	case <-ts.used:
	case <-stopping:
	}
	due := make(chan struct{}, 1)
	var refreshing sync.WaitGroup
	defer refreshing.Wait()
	defer close(due)
	refreshing.Go(func() { // compiling must not delay the replicators
		for range due {
			ts.refreshFunctions(stopping)
		}
	})
	for timer := time.NewTimer(checkTenantsEvery); ; timer.Reset(osproc.Aligned(checkTenantsEvery)) {
		select {
		case <-timer.C:
			for t := range ts.all {
				t.update()
			}
			chans.Notify(due)
		case <-stopping:
			for t := range ts.all {
				t.stop()
			}
			return
		}
	}
}

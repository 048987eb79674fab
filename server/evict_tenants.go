package server

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/slots"
)

// This file chooses whose keys are evicted. A tenant's keys go only by its own policy. Tenant 0 stands for the ordinary
// databases, which have the node's policy.

// evictionRank orders the owners of keys at the node's maxmemory.
type evictionRank uint8

const (
	overOwnLimit evictionRank = iota
	withoutLimit
	withinOwnLimit
)

// evictionSource is an owner of keys whose policy allows eviction.
type evictionSource struct {
	tenant      slots.Tenant
	rank        evictionRank
	used, limit int64
}

const (
	surveyLasts  = 10 * time.Millisecond
	surveyGrowth = 256 << 10 // bytes by which the node may grow before a survey is out of date
	keptEvictors = 256       // for each worker
)

// evictors are those of one worker.
type evictors struct {
	env  *core.Env
	rand *rand.Rand
	told func(db int, s slots.Slot, p *keyspace.Part, hash uint64, key []byte)
	// usage returns maxmemory, and the memory that counts against it without the buffers of clients.
	usage  func() (limit, used int64)
	overBy func(limit int64) int64 // Server.overBy

	ordinary *keyspace.Evictor
	byTenant map[slots.Tenant]*keyspace.Evictor
	last     *keyspace.Evictor // it has the last result's victim or contended slot

	// The results of survey.
	sources []evictionSource // by rank, and then the largest first
	fits    bool             // the tenants' limits fit into maxmemory
	excess  int64            // bytes by which tenants were above their limits
	used    int64            // of the node
	limit   int64            // maxmemory at that time
	until   time.Time
	left    int // evictions until the next survey
}

// evictOf evicts one key of a tenant. rules are those of the node.
func (e *evictors) evictOf(t slots.Tenant, rules keyspace.EvictRules, now int64, locked bool) keyspace.EvictResult {
	if e.last = e.ordinary; t != 0 {
		rules.Policy = keyspace.PolicyOf(e.env.TenantPolicy(t.DB(0)))
		if !e.env.KS.HasVictims(t, rules.Policy) {
			return keyspace.EvictedNone
		}
		if e.byTenant[t] == nil {
			if e.byTenant == nil || len(e.byTenant) == keptEvictors {
				e.byTenant = map[slots.Tenant]*keyspace.Evictor{}
			}
			e.byTenant[t] = e.env.KS.NewTenantEvictor(t, e.rand, e.told)
		}
		e.last = e.byTenant[t]
	}
	return e.last.Evict(&rules, now, locked)
}

// evictAny evicts one key for the node's maxmemory.
func (e *evictors) evictAny(rules *keyspace.EvictRules, now int64, locked bool) keyspace.EvictResult {
	if len(e.env.Tenants.All()) == 0 {
		e.last = e.ordinary
		return e.last.Evict(rules, now, locked)
	}
	e.survey()
	var busy *keyspace.Evictor // it has victims, but their slots are locked
	waits := false             // keys of a lower rank may be left, so those of the last rank stay
	for _, s := range e.sources {
		if s.rank == withinOwnLimit && (waits || e.spares()) {
			break
		}
		if s.rank == withoutLimit && s.tenant != 0 && e.excess > 0 && e.spares() {
			continue
		}
		if s.rank == overOwnLimit && !e.env.KS.TenantExceeds(s.tenant, s.limit) {
			waits = true
			continue
		}
		switch e.evictOf(s.tenant, *rules, now, locked) {
		case keyspace.EvictedOne:
			e.left--
			return keyspace.EvictedOne
		case keyspace.EvictedLater:
			busy, waits = e.last, s.rank != withinOwnLimit
		}
	}
	switch {
	case busy != nil:
		e.last = busy
	case waits:
		e.left = 0 // a tenant's rank has changed
	default:
		return keyspace.EvictedNone
	}
	return keyspace.EvictedLater
}

// survey ranks the tenants, unless that was done recently.
func (e *evictors) survey() {
	limit, used := e.usage()
	now := time.Now()
	if e.left > 0 && limit == e.limit && used < e.used+surveyGrowth && now.Before(e.until) {
		return
	}
	tenants, ks := e.env.Tenants.All(), e.env.KS
	ordinary, unassigned, excess := ks.UsedMemory(), limit, int64(0)
	e.sources = e.sources[:0]
	for _, t := range tenants {
		d := t.Definition()
		plain := ks.TenantMemory(d.Number) // for its own limit; the node's counts compressed sizes
		s := evictionSource{tenant: d.Number, rank: withinOwnLimit, limit: e.env.TenantLimit(d)}
		s.used = plain - ks.TenantSaving(d.Number)
		if s.limit == 0 {
			s.rank = withoutLimit
		} else if plain > s.limit {
			s.rank = overOwnLimit
			excess += min(plain-s.limit, s.used)
		}
		ordinary -= s.used
		unassigned = max(unassigned-s.limit, -1)
		if keyspace.PolicyOf(d.Policy) != keyspace.NoEviction {
			e.sources = append(e.sources, s)
		}
	}
	e.sources = append(e.sources, evictionSource{rank: withoutLimit, used: ordinary})
	slices.SortFunc(e.sources, func(a, b evictionSource) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.used, a.used))
	})
	e.fits, e.excess, e.used = unassigned >= 0, excess, used
	e.limit, e.until, e.left = limit, now.Add(surveyLasts), 16+len(tenants)
}

// sparesTenants reports whether a tenant that is within its limit may write although the node is above maxmemory.
func (e *evictors) sparesTenants() bool {
	e.survey()
	return e.spares()
}

// spares is sparesTenants after a survey. Even if the limits fit into maxmemory, a tenant can take the node beyond it: with
// its last write. So can the buffers of ordinary clients. The others must not pay for that.
func (e *evictors) spares() bool {
	_, used := e.usage()
	return e.fits && min(used, e.used)-e.excess <= e.limit // later growth may be an excess that the survey has not seen
}

// tenantLimit is Env.TenantLimit for a tenant that may be unknown.
func tenantLimit(env *core.Env, number slots.Tenant) int64 {
	if t := env.Tenants.Find(number); t != nil {
		return env.TenantLimit(t.Definition())
	}
	return 0
}

// tenantsCanEvict reports whether a tenant's policy can free memory.
func tenantsCanEvict(env *core.Env) bool {
	for _, t := range env.Tenants.All() {
		if d := t.Definition(); env.KS.HasVictims(d.Number, keyspace.PolicyOf(d.Policy)) {
			return true
		}
	}
	return false
}

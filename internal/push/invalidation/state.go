package invalidation

import (
	"slices"
	"sync/atomic"

	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/tracking"
)

// State is the tracking state of one connection. The zero value has never tracked.
type State struct {
	// Only the connection's owner changes these fields. id and space change only with its tenant.
	id       tracking.Client // 0 if it has never tracked
	usage    tracking.Usage  // its share of the table
	space    *tracking.Space // set together with id
	prefixes []string        // in ascending order
	bytes    int             // the total length of the prefixes

	// Any goroutine may read these fields.
	mode         atomic.Uint32 // a clientcmd.TrackingMode
	redirect     atomic.Int64  // the ID of the client that gets its invalidations; 0 for itself
	relayed      atomic.Bool   // a copy of core.ClientRelayed
	remoteTarget atomic.Bool   // see SetRemoteTarget
}

// Mode returns the options of CLIENT TRACKING. Any goroutine may call it.
func (t *State) Mode() clientcmd.TrackingMode { return clientcmd.TrackingMode(t.mode.Load()) }

// Enabled reports whether tracking is on. Any goroutine may call it.
func (t *State) Enabled() bool { return t.Mode()&clientcmd.TrackingOn != 0 }

// prefixOverhead estimates the bytes that a prefix needs beyond its text, here and in the table of prefixes.
const prefixOverhead = 160

// Memory returns the bytes that the connection's prefixes use. Only its owner may call it.
func (t *State) Memory() int { return t.bytes + len(t.prefixes)*prefixOverhead }

// enable turns tracking on, or changes its options. It reports false if too many connections track.
func (s *Service[C, O]) enable(c C, client *core.Client, want clientcmd.ClientTracking) bool {
	d := s.host.Describe(c)
	t := d.State
	if t.id != 0 && t.space.Tenant != d.Tenant { // it has logged in as another tenant
		s.Forget(t, client)
		t.id = 0
		t.usage = 0
	}
	if t.id == 0 && !s.join(c, d) {
		return false
	}
	if !t.Enabled() {
		s.enabled.Add(1)
	}
	t.relayed.Store(client.Has(core.ClientRelayed))
	t.redirect.Store(want.Redirect)
	t.mode.Store(uint32(want.Mode))
	if want.Mode&clientcmd.TrackingBcast == 0 {
		client.Flags |= core.ClientTracks
		return true
	}
	client.Flags &^= core.ClientTracks
	t.addPrefixes(want.Prefixes)
	return true
}

// join adds a connection to its tenant's space, and gives it a number. It reports false if no number is free.
func (s *Service[C, O]) join(c C, d Description[O]) bool {
	s.membership.Lock()
	defer s.membership.Unlock()
	d.State.space = s.spaces.Join(d.Tenant)
	if !s.clients.add(c, d.State, s.host.LoopOf(c)) {
		s.spaces.Leave(d.State.space)
		return false
	}
	s.env.Attention.Or(uint32(core.AttendTracking))
	return true
}

// addPrefixes registers prefixes for broadcasting mode. Without any, the client is told about all keys.
func (t *State) addPrefixes(prefixes []string) {
	if len(prefixes) == 0 {
		prefixes = []string{""}
	}
	for _, p := range prefixes {
		t.space.Prefixes.Add(p, t.id)
	}
	t.prefixes = append(t.prefixes, prefixes...)
	slices.Sort(t.prefixes)
	t.prefixes = slices.Compact(t.prefixes)
	t.bytes = 0
	for _, p := range t.prefixes {
		t.bytes += len(p)
	}
}

// Disable turns tracking off. The connection's owner calls it. Its items stay in the table until the next sweep. If
// it tracks again before that, it gets their invalidations, as in Redis.
func (s *Service[C, O]) Disable(t *State, client *core.Client) {
	for _, p := range t.prefixes {
		t.space.Prefixes.Remove(p, t.id)
	}
	t.prefixes = nil
	t.bytes = 0
	if t.Enabled() {
		s.enabled.Add(-1)
	}
	t.mode.Store(0)
	client.Flags &^= core.ClientTracks | core.ClientCaching
	s.retireItems(t)
}

// retireItems starts a sweep if enough items belong to connections that no longer track.
func (s *Service[C, O]) retireItems(t *State) {
	space, usage := t.space, t.usage
	// Items survive a sweep if the connection tracks again in time, so they must count again when it next stops.
	// Halving bounds the sweeps that a connection causes by switching back and forth.
	t.usage /= 2
	if usage == 0 || !space.Table.Retire(usage) {
		return
	}
	s.host.Go(func() {
		space.Table.Sweep(func(id tracking.Client) bool { return s.clients.tracksKeys(space, id) })
	})
}

// maxInlinePrefixes is the most prefixes that Forget removes itself. More would delay an event loop.
const maxInlinePrefixes = 1000

// Forget removes a connection that closes. Its owner calls it. After the last one, the tables are empty and writes
// skip tracking.
func (s *Service[C, O]) Forget(t *State, client *core.Client) {
	if t.id == 0 {
		return
	}
	space := t.space
	if prefixes, id := t.prefixes, t.id; len(prefixes) > maxInlinePrefixes {
		t.prefixes = nil
		s.host.Go(func() {
			for _, p := range prefixes {
				space.Prefixes.Remove(p, id)
			}
		})
	}
	s.Disable(t, client)
	s.membership.Lock()
	defer s.membership.Unlock()
	s.spaces.Leave(space)
	if last := s.clients.remove(t.id); last {
		s.env.Attention.And(^uint32(core.AttendTracking))
	}
}

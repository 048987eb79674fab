package server

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/tenant"
	"clusternode/tracking"
)

// Client-side caching. A read by a client that tracks is remembered in the
// table before its slot's lock is given back; a change takes the readers out of
// the table under that lock and sends them a message. In broadcasting mode the
// changed keys are collected by prefix, and sent at the end of the loop's round
// or of the pooled worker's turn.
//
// As in Redis a key is its name: the same name in another database counts,
// unless that belongs to another tenant.

// trackings is the node's tracking state.
type trackings struct {
	spaces  tracking.Spaces
	clients trackers
	on      atomic.Int64 // connections that track
	maxKeys config.Var   // tracking-table-max-keys; 0: no limit
	tenants *tenant.Registry

	edge sync.Mutex // held while a client comes or goes

	mu      sync.Mutex
	changes tracking.Changes // guarded by mu: of those who are no worker
}

// trackState is what a connection tracks. The prefixes are its owner's, id and
// space change only with its tenant; whoever sends a message reads the rest.
type trackState struct {
	id       tracking.Client // 0: it has never tracked
	usage    tracking.Usage  // of the table; only the owner uses it
	space    *tracking.Space // set with id
	prefixes []string        // ascending
	bytes    int             // of the prefixes
	bits     atomic.Uint32   // a command.TrackingMode
	redirect atomic.Int64    // id of the connection that gets its messages; 0: itself
	relayed  atomic.Bool     // a copy of ClientRelayed
	overBus  atomic.Bool     // a proxy client of another node has redirected to it
}

func (t *trackState) mode() command.TrackingMode { return command.TrackingMode(t.bits.Load()) }

// prefixBytes is what a prefix costs beside its text, here and in the table of
// prefixes, about.
const prefixBytes = 160

// memory is what the connection's prefixes cost, bytes. Its owner calls it.
func (t *trackState) memory() int { return t.bytes + len(t.prefixes)*prefixBytes }

func (t *trackState) setBroken() { t.bits.Or(uint32(command.TrackingBroken)) }

func (s *Server) bindTracking(c *config.Config) {
	s.tracking.tenants = &s.env.Tenants
	s.tracking.maxKeys = c.Var("tracking-table-max-keys")
	s.cfg.HookAll(func() error {
		for in := range s.tracking.spaces.All {
			s.trimTracking(nil, in)
		}
		return nil
	}, "tracking-table-max-keys")
}

// trackReads remembers what a command has read for a client that tracks, with
// the slots still locked.
func (w *worker) trackReads(c *conn, spec *command.Spec) {
	if !spec.Is(command.ReadOnly) || spec.Is(command.PubSub) || runsScript(spec) || spec.Name == "clusterscan" {
		return
	}
	mode, caching := c.track.mode(), c.Has(command.ClientCaching)
	if mode&command.TrackingOptIn != 0 && !caching || mode&command.TrackingOptOut != 0 && caching {
		return
	}
	in := c.track.space
	for _, k := range w.cx.NamedKeys() {
		if in.Table.Add(k.Hash, k.Bytes, c.track.id) {
			c.track.usage.Add(k.Bytes)
		}
	}
	if w.s.tracking.over(in) {
		w.s.trimTracking(w, in)
	}
}

// trackingChanged tells those who may have a copy of the key that a command of
// client by has changed it. The slot is locked.
func (s *Server) trackingChanged(w *worker, by *conn, k *command.Key) {
	in := s.tracking.spaces.OfDB(k.DB)
	if in == nil {
		return
	}
	if to := in.Table.Take(k.Hash, k.Bytes); to != nil {
		s.invalidate(w, newInvalidation(k.Bytes, s.tracking.clients.only(in, to), by))
	}
	if in.Prefixes.Len() > 0 {
		w.collectChange(in, k.Bytes, by.track.id)
	}
}

// trackingRemoved is trackingChanged for a key that expired or was evicted. No
// client did that, but one that does not want to hear about its own changes does
// not hear that a key which its command names was found expired: the reply says
// so. Of other keys, such as those evicted for its command, it knows nothing and
// is told; Redis does not tell it. w is nil for housekeeping.
//
// Only expiry may look at the worker's keys. Eviction also runs before a command
// is bound, when they point into the freed query buffer of an earlier one.
func (s *Server) trackingRemoved(w *worker, db int, key []byte, expired bool) {
	in := s.tracking.spaces.OfDB(db)
	if in == nil {
		return
	}
	if to := in.Table.Take(s.ks.Hash(key), key); to != nil {
		var by *conn
		if expired && w != nil && w.current != nil && w.names(key) {
			by = w.current
		}
		s.invalidate(w, newInvalidation(key, s.tracking.clients.only(in, to), by))
	}
	switch {
	case in.Prefixes.Len() == 0:
	case w != nil:
		w.collectChange(in, key, 0)
	default:
		s.collectChange(in, key)
	}
}

// names reports whether the command under way names the key.
func (w *worker) names(key []byte) bool {
	return slices.ContainsFunc(w.cx.Keys, func(k command.Key) bool { return bytes.Equal(k.Bytes, key) })
}

// trackingFlushed tells the clients of a tenant, or those that are none, that the command of client by has deleted all
// their keys. If by is nil, or the command is no flush, it tells everybody. The keys are still locked.
func (s *Server) trackingFlushed(w *worker, by *conn) {
	if command.Attention(s.env.Attention.Load())&command.AttendTracking == 0 {
		return
	}
	var flushed []*tracking.Space
	switch spaces := &s.tracking.spaces; {
	case by != nil && w.cx.Spec.Name == "flushdb":
		flushed = append(flushed, spaces.OfDB(by.DB))
	case by != nil && w.cx.Spec.Name == "flushall":
		flushed = append(flushed, spaces.OfDB(by.Tenant().DB(0)))
	default:
		flushed = slices.Collect(spaces.All)
	}
	for _, in := range flushed {
		if in == nil {
			continue
		}
		in.Table.Clear()
		if to := s.tracking.clients.in(in); len(to) > 0 {
			s.invalidate(w, newFlush(to))
		}
	}
}

// over reports whether a table is larger than it may be.
func (t *trackings) over(in *tracking.Space) bool {
	return in.Exceeds(t.maxKeys.Load()) || in.Tenant != 0 && in.Table.Keys() > 0 && !t.tenants.Find(in.Tenant).AllowsTable(in.Table.Bytes())
}

// trimBatch is how many keys are taken from a table over its limit at once.
const trimBatch = 100

// trimTracking takes some keys, any, from a table that is over its limit, as
// if they had changed. What is left then, after the limit was lowered, a
// goroutine takes.
func (s *Server) trimTracking(w *worker, in *tracking.Space) {
	s.trimSome(w, in)
	if !s.tracking.over(in) || !in.Trimming.CompareAndSwap(false, true) {
		return
	}
	s.tasks.Go(func() {
		defer in.Trimming.Store(false)
		for s.tracking.over(in) && !s.ending() {
			s.trimSome(nil, in)
		}
	})
}

func (s *Server) trimSome(w *worker, in *tracking.Space) {
	for range trimBatch {
		if !s.tracking.over(in) {
			return
		}
		key, to, ok := in.Table.TakeAny(rand.Uint64())
		if !ok {
			return
		}
		s.invalidate(w, newInvalidation(key, s.tracking.clients.only(in, to), nil))
	}
}

// collectChange remembers a change for the prefixes until the worker's round
// ends; by is 0 if no client made it.
func (w *worker) collectChange(in *tracking.Space, key []byte, by tracking.Client) {
	w.prefixes.changes.Add(&in.Prefixes, key, by)
	if w.l != nil && !w.prefixes.sending && w.prefixes.changes.Any() {
		w.prefixes.sending = true
		l := w.l // it may have another worker by then
		w.outbox.leave(l, message{kind: messageCall, call: func() { l.worker().sendChanges() }})
	}
}

// sendChanges sends what collectChange collected: a loop at the end of its
// round, a pooled worker when its turn ends.
func (w *worker) sendChanges() {
	w.prefixes.sending = false
	w.prefixes.changes.Take(func(p *tracking.Prefix, keys []tracking.Key) { w.s.sendPrefix(w, p, keys) })
	if w.l != nil {
		w.announce()
	}
}

// collectChange is that of the worker for housekeeping, which has no rounds.
func (s *Server) collectChange(in *tracking.Space, key []byte) {
	t := &s.tracking
	t.mu.Lock()
	defer t.mu.Unlock()
	was := t.changes.Any()
	t.changes.Add(&in.Prefixes, key, 0)
	if !was && t.changes.Any() {
		time.AfterFunc(time.Millisecond, s.sendChanges)
	}
}

func (s *Server) sendChanges() {
	t := &s.tracking
	t.mu.Lock()
	defer t.mu.Unlock()
	t.changes.Take(func(p *tracking.Prefix, keys []tracking.Key) { s.sendPrefix(nil, p, keys) })
}

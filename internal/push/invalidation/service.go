package invalidation

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/config"
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/slots"
	"clusternode/tracking"
)

// Service is the client tracking of a node. The zero value reports its size, and needs Bind for everything else.
type Service[C, O comparable] struct {
	// These fields are constant after Bind.
	host    Host[C, O]
	env     *core.Env
	maxKeys config.Var // tracking-table-max-keys; 0 means no limit

	spaces  tracking.Spaces
	clients registry[C]
	enabled atomic.Int64 // connections with tracking on

	membership sync.Mutex // held while a client joins or leaves its space and the registry

	housekeeping housekeepingChanges
}

// Bind connects the service to its server and to tracking-table-max-keys.
func (s *Service[C, O]) Bind(host Host[C, O], env *core.Env, cfg *config.Config) {
	s.host = host
	s.env = env
	s.maxKeys = cfg.Var("tracking-table-max-keys")
	cfg.HookAll(func() error {
		for space := range s.spaces.All {
			s.trim(nil, space)
		}
		return nil
	}, "tracking-table-max-keys")
}

// Clients returns the number of connections with tracking on.
func (s *Service[C, O]) Clients() int64 { return s.enabled.Load() }

// Totals returns the numbers of tracked keys, items and prefixes.
func (s *Service[C, O]) Totals() tracking.Totals { return s.spaces.Totals() }

// TableBytes returns the memory of a tenant's tracking table. Tenant 0 stands for the clients that are no tenant.
func (s *Service[C, O]) TableBytes(t slots.Tenant) int64 {
	if space := s.spaces.OfDB(t.DB(0)); space != nil {
		return space.Table.Bytes()
	}
	return 0
}

// Read records the keys that a tracking client's command has read. Their slots must still be locked. caching says
// whether CLIENT CACHING preceded the command.
func (s *Service[C, O]) Read(w Worker[C, O], reader *State, keys []core.Key, caching bool) {
	mode := reader.Mode()
	notOptedIn := mode&clientcmd.TrackingOptIn != 0 && !caching
	optedOut := mode&clientcmd.TrackingOptOut != 0 && caching
	if notOptedIn || optedOut {
		return
	}
	space := reader.space
	for _, k := range keys {
		if space.Table.Add(k.Hash, k.Bytes, reader.id) {
			reader.usage.Add(k.Bytes)
		}
	}
	if s.overLimit(space) {
		s.trim(w, space)
	}
}

// Changed invalidates a key that a command of the client by has changed. The key's slot must be locked.
func (s *Service[C, O]) Changed(w Worker[C, O], by *State, k *core.Key) {
	space := s.spaces.OfDB(k.DB)
	if space == nil {
		return
	}
	if readers := space.Table.Take(k.Hash, k.Bytes); readers != nil {
		s.send(w, keyNotice(k.Bytes, s.clients.only(space, readers), by))
	}
	if space.Prefixes.Len() > 0 {
		w.CollectChange(&space.Prefixes, k.DB, k.Bytes, by.id)
	}
}

// Removed invalidates a key that has expired, was evicted, or was lost with its slot. w is nil for housekeeping.
//
// A client with NOLOOP is not told that a key in its own command has expired, because the reply says so. Unlike in
// Redis, it is told about other keys, such as those evicted for its command.
func (s *Service[C, O]) Removed(w Worker[C, O], db int, key []byte, expired bool) {
	space := s.spaces.OfDB(db)
	if space == nil {
		return
	}
	if readers := space.Table.Take(s.env.KS.Hash(key), key); readers != nil {
		var by *State
		// Only expiration may look at the command's keys. Eviction also runs before a command is bound, when they
		// point into the freed query buffer of an earlier one.
		if expired && w != nil && w.Names(key) {
			by, _ = w.Current()
		}
		s.send(w, keyNotice(key, s.clients.only(space, readers), by))
	}
	switch {
	case space.Prefixes.Len() == 0:
	case w != nil:
		w.CollectChange(&space.Prefixes, db, key, 0)
	default:
		s.collectHousekeeping(space, db, key)
	}
}

// Flushed invalidates all keys for the clients that can see a database. The keys must still be locked.
func (s *Service[C, O]) Flushed(w Worker[C, O], db int) {
	if space := s.spaces.OfDB(db); space != nil {
		s.flush(w, space)
	}
}

// InvalidateAll invalidates all keys for the clients of all tenants. w may be nil.
func (s *Service[C, O]) InvalidateAll(w Worker[C, O]) {
	if !s.Active() {
		return
	}
	for _, space := range slices.Collect(s.spaces.All) {
		s.flush(w, space)
	}
}

// Active reports whether any open connection tracks keys or has done so. If not, changes need not be reported.
func (s *Service[C, O]) Active() bool {
	return core.Attention(s.env.Attention.Load())&core.AttendTracking != 0
}

func (s *Service[C, O]) flush(w Worker[C, O], space *tracking.Space) {
	space.Table.Clear()
	if to := s.clients.in(space); len(to) > 0 {
		s.send(w, flushNotice(to))
	}
}

// overLimit reports whether a table exceeds tracking-table-max-keys or the memory of its tenant.
func (s *Service[C, O]) overLimit(space *tracking.Space) bool {
	if space.Exceeds(s.maxKeys.Load()) {
		return true
	}
	if space.Tenant == 0 || space.Table.Keys() <= 0 {
		return false
	}
	return !s.env.Tenants.Find(space.Tenant).AllowsTable(space.Table.Bytes())
}

// trimBatch is the number of keys that trimSome removes at most.
const trimBatch = 100

// trim invalidates random keys of a table that is over its limit. If one batch is not enough, as after the limit was
// lowered, a goroutine continues.
func (s *Service[C, O]) trim(w Worker[C, O], space *tracking.Space) {
	s.trimSome(w, space)
	if !s.overLimit(space) || !space.Trimming.CompareAndSwap(false, true) {
		return
	}
	s.host.Go(func() {
		defer space.Trimming.Store(false)
		for s.overLimit(space) && !s.host.Stopping() {
			s.trimSome(nil, space)
		}
	})
}

func (s *Service[C, O]) trimSome(w Worker[C, O], space *tracking.Space) {
	for range trimBatch {
		if !s.overLimit(space) {
			return
		}
		key, readers, ok := space.Table.TakeAny(rand.Uint64())
		if !ok {
			return
		}
		s.send(w, keyNotice(key, s.clients.only(space, readers), nil))
	}
}

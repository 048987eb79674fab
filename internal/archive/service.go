package archive

import (
	"sync/atomic"
	"time"

	"filippo.io/age"

	"clusternode/config"
	"clusternode/internal/archive/agekey"
	"clusternode/internal/archive/format"
	"clusternode/internal/archive/spool"
	"clusternode/internal/archive/store"
	"clusternode/internal/redislog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/snapshot"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// Host is what the service needs from the server.
type Host interface {
	// Node never waits. It may be called under the gate or a slot lock.
	Node() Node
	// InKeyspace calls f while no other goroutine holds the gate.
	InKeyspace(f func())
	// BeginBacklog takes the gate, and gives a primary a replication backlog.
	BeginBacklog()
	// ReplaceClusterID gives the cluster another ID, if it still has this one.
	ReplaceClusterID(old string)
}

// Node is the state of a node at one moment.
type Node struct {
	Serving  bool // it is a confirmed primary with a lease
	Draining bool // writes are paused for replicas to catch up, so the stream must not grow
	Stopping bool
	Diverged bool // it is a replica that could not apply a command
	Mismatch bool // its data differed from its primary's when it was last verified
	Replicas int  // that are online

	Slots slots.Set // that it owns, except in a key-by-key migration

	// The rest is set only in a cluster.

	Changing     *slots.Set // whose ownership is being transferred; may be nil
	Importing    bool
	Alone        bool
	ID, Shard    string
	Cluster      string // its ID, or the node's if it is alone; "" until the cluster has formed
	Epoch        uint64 // configEpoch
	CurrentEpoch uint64
	Pinning      slots.Pinning
	ShardOf      func(slots.Slot) string // its owner's
	// Janitor selects the one node that applies the retention.
	Janitor       bool
	Shared        *sharedstate.State // may be nil
	SharedVersion uint64
}

// Options are the dependencies of a Service. All are required.
type Options struct {
	Config    *config.Config
	Log       *redislog.Logger
	Repl      *replstate.State
	Snapshots *snapshot.Service
	Host      Host
}

// Service archives one node.
type Service struct {
	cfg   *config.Config
	log   *redislog.Logger
	repl  *replstate.State
	snaps *snapshot.Service
	host  Host

	wake       chan struct{} // capacity 1
	running    atomic.Pointer[archiver]
	refusal    atomic.Pointer[refusal]
	recipients atomic.Pointer[recipients]
	counters   spool.Counters
	gaps       atomic.Int64
	lastWrite  atomic.Int64 // as markTime gives it
}

// refusal is why no archiver runs although archive-url is set.
type refusal struct {
	err   error
	since time.Time
}

// New returns a service that does nothing before Run.
func New(o Options) *Service {
	s := &Service{cfg: o.Config, log: o.Log, repl: o.Repl, snaps: o.Snapshots, host: o.Host, wake: make(chan struct{}, 1)}
	s.cfg.HookAll(func() error { notify(s.wake); return nil }, "archive-url", "archive-endpoint", "archive-region", "archive-encryption-key",
		"archive-retention", "archive-base-interval", "archive-max-delay", "archive-spool-limit")
	return s
}

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// target has the directives whose change needs a new archiver.
func (s *Service) target() store.Location {
	c := s.cfg
	return store.Location{URL: c.String("archive-url"), Endpoint: c.String("archive-endpoint"), Region: c.String("archive-region")}
}

func (s *Service) keys() string { return s.cfg.String("archive-encryption-key") }

// seal finishes an object, with the public keys that are set now.
func (s *Service) seal(b *format.Builder, name string, marks []format.Mark) ([]byte, error) {
	r := s.recipients.Load()
	if keys := s.keys(); r == nil || r.keys != keys {
		parsed, err := agekey.ParseRecipients(keys)
		if err != nil {
			return nil, err
		}
		r = &recipients{keys, parsed}
		s.recipients.Store(r)
	}
	return b.Finish(name, marks, r.parsed)
}

type recipients struct {
	keys   string
	parsed []age.Recipient
}

func (s *Service) duration(directive string) time.Duration {
	return time.Duration(s.cfg.Int(directive)) * time.Millisecond
}

// open returns nil if the archive is off or cannot be opened. known is nil unless an archiver has run before.
func (s *Service) open(known *identity) *archiver {
	t := s.target()
	if t.URL == "" {
		s.refusal.Store(nil)
		return nil
	}
	a, err := newArchiver(s, t, known)
	if err == nil {
		s.refusal.Store(nil)
	} else if old := s.refusal.Load(); old == nil || old.err.Error() != err.Error() {
		s.log.Warning("Cannot open the archive: %v", err)
		s.refusal.Store(&refusal{err, time.Now()})
	}
	return a
}

// Run archives from when loaded is closed until stopping is.
func (s *Service) Run(loaded, stopping <-chan struct{}) {
	select {
	case <-loaded:
	case <-stopping:
		return
	}
	if a := s.open(nil); a != nil {
		diverged := s.host.Node().Diverged
		s.host.InKeyspace(func() {
			a.resume(diverged)
			s.running.Store(a)
		})
	}
	var known *identity
	for {
		var retry <-chan time.Time
		if a := s.running.Load(); a != nil {
			if stopped := a.run(stopping); stopped {
				return
			}
			known = new(a.identity)
			s.running.Store(s.open(known))
			continue
		} else if s.refusal.Load() != nil {
			retry = time.After(10 * time.Second)
		}
		select {
		case <-stopping:
			return
		case <-s.wake:
		case <-retry:
		}
		s.running.Store(s.open(known))
	}
}

// Wake reports that the node's slots may have changed. It never waits.
func (s *Service) Wake() {
	if s.running.Load() != nil {
		notify(s.wake)
	}
}

// locked calls f with the mutex of the running archiver held, if there is one.
func (s *Service) locked(f func(*archiver)) {
	if a := s.running.Load(); a != nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		if !a.closed {
			f(a)
		}
	}
}

// HistoryChanged reports a change of the node's role or replication ID. The caller holds the gate.
func (s *Service) HistoryChanged() { s.locked((*archiver).historyChanged) }

// RenewBase makes a primary take a base snapshot, because the latest one may come from a replica with other data.
func (s *Service) RenewBase() {
	s.locked(func(a *archiver) {
		if b := a.branch; b != nil && b.primary {
			b.chain.base.Keys = "" // like a change of the encryption key, this survives a failover and leaves no gap
			b.renewing = true
			notify(a.chores.base)
		}
	})
}

// Writing must be called before a write is appended to the stream.
func (s *Service) Writing() {
	if s.running.Load() != nil {
		s.noteWrite()
	}
}

func (s *Service) noteWrite() {
	now := markTime(time.Now())
	for last := s.lastWrite.Load(); last < now && !s.lastWrite.CompareAndSwap(last, now); {
		last = s.lastWrite.Load()
	}
}

// Flushing makes a restore point just before a FLUSHALL or FLUSHDB that is not in the stream yet. The caller holds the gate,
// or the slot of a pinned tenant.
func (s *Service) Flushing() { s.locked((*archiver).flushing) }

// SlotLost must be called before the keys of a slot that has moved are deleted. The caller holds its lock.
func (s *Service) SlotLost(slot slots.Slot) { s.locked(func(a *archiver) { a.slotLost(slot) }) }

// Pinged takes the argument of a PING from the node's primary. The stream has everything before that command.
func (s *Service) Pinged(text []byte) { s.locked(func(a *archiver) { a.received(text) }) }

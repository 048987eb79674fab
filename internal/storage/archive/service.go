package archive

import (
	"context"
	"sync/atomic"
	"time"

	"filippo.io/age"

	"clusternode/config"
	"clusternode/internal/appendonly"
	"clusternode/internal/redislog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/snapshot"
	"clusternode/internal/storage/archive/agekey"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/sys/chans"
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
	machine.Node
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
	// RewriteAOF starts a rewrite in the background, if appendonly is on.
	RewriteAOF func()
}

// Service archives one node.
type Service struct {
	cfg        *config.Config
	log        *redislog.Logger
	repl       *replstate.State
	snaps      *snapshot.Service
	host       Host
	rewriteAOF func()

	wake       chan struct{} // capacity 1
	running    atomic.Pointer[archiver]
	refusal    atomic.Pointer[refusal]
	recipients atomic.Pointer[recipients]
	counters   spool.Counters
	gaps       atomic.Int64 // of earlier archivers
	lastWrite  atomic.Int64 // as machine.MarkTime gives it
	aof        loadedAOF    // owned by the load, and then by Resume
	staleAOF   atomic.Bool  // a restart would not load the data that is archived
}

// refusal is why no archiver runs although archive-url is set.
type refusal struct {
	err   error
	since time.Time
}

// New returns a service that does nothing before Resume.
func New(o Options) *Service {
	s := &Service{cfg: o.Config, log: o.Log, repl: o.Repl, snaps: o.Snapshots, host: o.Host, rewriteAOF: o.RewriteAOF, wake: make(chan struct{}, 1)}
	s.cfg.HookAll(func() error { chans.Notify(s.wake); return nil }, "archive-url", "archive-endpoint", "archive-region", "archive-encryption-key",
		"archive-retention", "archive-base-interval", "archive-max-delay", "archive-spool-limit")
	return s
}

// target has the directives whose change needs a new archiver.
func (s *Service) target() store.Location {
	c := s.cfg
	return store.Location{URL: c.String("archive-url"), Endpoint: c.String("archive-endpoint"), Region: c.String("archive-region")}
}

func (s *Service) keys() string { return s.cfg.String("archive-encryption-key") }

// encrypt finishes an object, with the public keys that are set now.
func (s *Service) encrypt(b *format.Builder, name string, marks []format.Mark) ([]byte, error) {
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

func (s *Service) settings() machine.Settings {
	return machine.Settings{
		MaxDelay: s.duration("archive-max-delay"), Retention: s.duration("archive-retention"),
		BaseInterval: s.duration("archive-base-interval"), Keys: digest(s.keys()),
	}
}

// open returns nil if the archive is off or cannot be opened. known is nil unless an archiver has run before.
func (s *Service) open(known *machine.State) *archiver {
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

// Resume continues the archive where the loaded files end. Call it before a client or a primary can change the data,
// and then call Run. It does not wait for the store.
func (s *Service) Resume() {
	if a := s.open(nil); a != nil {
		s.host.InKeyspace(func() {
			a.resume(&s.aof)
		})
	} else {
		s.aof.close()
	}
}

// Run archives until stopping is closed.
func (s *Service) Run(stopping <-chan struct{}) {
	var known *machine.State
	for {
		var retry <-chan time.Time
		if a := s.running.Load(); a != nil {
			last, stopped := a.run(stopping)
			if stopped {
				return
			}
			known = &last
			s.running.Store(s.open(known))
			continue
		} else if s.refusal.Load() != nil {
			retry = time.After(10 * time.Second)
		} else if err := checkOldSpools(s.directory(), "", s.duration("archive-retention")); err != nil {
			s.log.Warning("The archive is off, and some writes are not uploaded: %v", err)
			retry = time.After(24 * time.Hour)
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
		chans.Notify(s.wake)
	}
}

// locked calls f in the decide method of the running archiver, if there is one.
func (s *Service) locked(f func(*archiver)) {
	if a := s.running.Load(); a != nil {
		a.decide(func() { f(a) })
	}
}

// HistoryChanged reports a change of the node's role or replication ID. The caller holds the gate.
func (s *Service) HistoryChanged() {
	s.locked(func(a *archiver) { a.machine.HistoryChanged(a.input()) })
}

// DataReplaced must be called after a change of the data that is not in the replication stream.
func (s *Service) DataReplaced() {
	defer s.staleAOF.Store(true)                               // last, so that one rewrite follows the mark
	if !s.repl.Replica.Load() && !s.repl.Stream.HasBacklog() { // there is no branch, and no replica that could continue
		return
	}
	s.repl.Replaced.Store(true)
	s.locked(func(a *archiver) { a.machine.DataReplaced(a.input()) })
}

// RenewBase makes a primary take a base snapshot, because the latest one may come from a replica with other data.
func (s *Service) RenewBase() { s.locked(func(a *archiver) { a.machine.RenewBase() }) }

// ScanAOF implements appendonly.Archive.
func (s *Service) ScanAOF(c appendonly.Command) bool { return s.aof.scan(c) }

// LoadedAOF implements appendonly.Archive.
func (s *Service) LoadedAOF(tail *appendonly.Tail) {
	s.aof.tail = tail
	if s.aof.replaced {
		s.repl.Replaced.Store(true)
	}
}

// AwaitUpload implements appendonly.Archive. A segment that is late counts once the spool has saved it.
func (s *Service) AwaitUpload(offset int64) {
	for began := time.Now(); time.Since(began) < 2*maxLagTime; time.Sleep(tick / 10) {
		pending := false
		s.locked(func(a *archiver) {
			pending = a.machine.Hurry(offset) && a.queue.Saved() < offset && !a.tasks.stopping.Load()
		})
		if !pending {
			return
		}
	}
}

// AwaitLastSegment waits briefly until the recorder has read the stream, which a full resynchronization discards.
// This node may have the only copy of the last writes. The caller holds no lock.
func (s *Service) AwaitLastSegment(ctx context.Context) {
	var r *recorder
	var end int64
	s.locked(func(a *archiver) {
		in := a.inputOf(machine.Node{})
		a.machine.CopyStream(in)
		r, end = a.recorder, in.Stream.Offset
	})
	if r == nil || r.cursor == nil { // a recovery reads the AOF
		return
	}
	for began := time.Now(); !r.ended() && r.copied.Load() != end && ctx.Err() == nil; time.Sleep(tick / 100) {
		if time.Since(began) > maxLagTime {
			s.log.Warning("The archive may lack this node's last writes, because they were not recorded before the full resynchronization")
			return
		}
	}
}

// Writing must be called before a write is appended to the stream. The caller is inside the keyspace.
func (s *Service) Writing() {
	if a := s.running.Load(); a != nil {
		s.noteWrite(a)
	}
}

func (s *Service) noteWrite(a *archiver) {
	a.beginPendingBranch()
	now := machine.MarkTime(time.Now())
	for last := s.lastWrite.Load(); last < now && !s.lastWrite.CompareAndSwap(last, now); {
		last = s.lastWrite.Load()
	}
}

// Flushing makes a restore point just before a FLUSHALL or FLUSHDB that is not in the stream yet. The caller holds the gate,
// or has entered the keyspace for a tenant's flush.
func (s *Service) Flushing() {
	if a := s.running.Load(); a != nil {
		a.beginPendingBranch()
		a.decide(func() { a.machine.Flushing(a.input()) })
	}
}

// SlotLost must be called before the keys of a slot that has moved are deleted. The caller holds its lock.
func (s *Service) SlotLost(slot slots.Slot) {
	s.locked(func(a *archiver) {
		if a.machine.Owns(slot) {
			a.machine.SlotLost(a.input(), slot)
		}
	})
}

// Pinged takes the argument of a PING from the node's primary. The stream has everything before that command.
func (s *Service) Pinged(text []byte) {
	if m, ok := machine.SkimMessage(text); ok && m.Replaced { // archive-url may be set later
		s.repl.Replaced.Store(true)
	}
	s.locked(func(a *archiver) {
		if m, ok := machine.ParseMessage(text); ok {
			a.machine.Received(a.inputOf(machine.Node{}), m)
		}
	})
}

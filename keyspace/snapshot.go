package keyspace

import (
	"errors"
	"os"
	"sort"
	"sync"
	"sync/atomic"

	"clusternode/internal/observe/activity"
	"clusternode/slots"
)

// Errors of snapshots.
var (
	ErrSnapshotRunning = errors.New("keyspace: a snapshot is already in progress")
	ErrSnapshotClosed  = errors.New("keyspace: the snapshot was closed")
	ErrSnapshotSpill   = errors.New("keyspace: the snapshot's consumer and the disk cannot keep up with the write load")
)

// SnapshotOptions configure a snapshot. The zero value is usable.
type SnapshotOptions struct {
	// Slots are those that it has; nil: all.
	Slots *slots.Set
	// Dir is where a file without a name is made when the queue gets long; "" is
	// the system's directory for such.
	Dir string
	// QueueBytes is about how much of the queue of entries that writers have
	// saved stays in memory; 0: a sixteenth of the data, 1 to 32 MiB. Four times
	// that, and 64 MiB at least, ends the snapshot.
	QueueBytes int64
}

// Snapshot is the data as it was at one moment. See snapshot_save.go for how it
// is kept.
type Snapshot struct {
	ks    *Keyspace
	dbs   []captured // constant but for what captured says
	total int64
	queue preimages

	at       walkPoint // of whoever walks: Each, then windUp
	done     atomic.Int64
	saved    atomic.Int64
	sums     map[sumKey]uint64 // see snapshot_check.go; constant
	halted   atomic.Bool       // writers need not save any more
	finished chan struct{}

	mu      sync.Mutex // guards what follows
	err     error      // why it is halted
	begun   bool       // Each was called
	closed  bool
	left    chan struct{} // closed when Each returned
	pins    []pin
	bigs    []*bigString
	orphans []orphan
}

// captured is one of the databases of a snapshot.
type captured struct {
	d             *database
	db            int          // its number at the start
	keys, expires int          // of the slots that are in the snapshot
	todo          []slots.Slot // those that are not walked yet, ascending; it belongs to the walker
	// detached: nobody else can reach it any more. Changed under the gate.
	detached bool
	kept     int64 // bytes of large blocks that count as pending; guarded by Snapshot.mu
}

// orphan is the table of a slot that was cleared.
type orphan struct {
	*remains
	db int // index in Snapshot.dbs
}

// Snapshot begins a snapshot of all databases; it is called under the gate. One
// at a time can be open, and it is open until Done, some time after Close. Its
// cost does not depend on the number of keys.
func (ks *Keyspace) Snapshot(o SnapshotOptions) (*Snapshot, error) {
	if ks.snapshot.Load() != nil {
		return nil, ErrSnapshotRunning
	}
	s := &Snapshot{ks: ks, finished: make(chan struct{}), left: make(chan struct{})}
	for i, d := range ks.dbs.all() {
		if d.keys() > 0 {
			s.dbs = append(s.dbs, captured{})
			s.capture(len(s.dbs)-1, d, i, o.Slots)
		}
	}
	s.queue.init(s, o)
	ks.snapshot.Store(s)
	return s, nil
}

// capture takes a database into the snapshot.
func (s *Snapshot) capture(index int, d *database, db int, set *slots.Set) {
	c := &s.dbs[index]
	c.d, c.db = d, db
	d.captured = index + 1
	if d.dense != nil {
		c.todo = make([]slots.Slot, 0, min(int(d.keys()), len(d.dense)))
	}
	for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
		if set != nil && !set.Has(slots.Slot(i)) {
			continue
		}
		p := d.part(slots.Slot(i))
		p.snap = p.snap&snapParity ^ snapParity | snapOpen
		if s.ks.poison {
			s.sum(index, p)
		}
		c.todo = append(c.todo, p.slot)
		c.keys += p.Len()
		c.expires += p.Expires()
	}
	for _, sh := range d.allShards() {
		sh.space.Freeze()
	}
	s.total += int64(c.keys)
}

// Keys is the number of keys that a database had, and how many of them had a time
// to live.
func (s *Snapshot) Keys(db int) (keys, expires int) {
	if i := sort.Search(len(s.dbs), func(i int) bool { return s.dbs[i].db >= db }); i < len(s.dbs) && s.dbs[i].db == db {
		return s.dbs[i].keys, s.dbs[i].expires
	}
	return 0, 0
}

// SnapshotProgress says how far a snapshot is.
type SnapshotProgress struct {
	Keys, Total int64 // keys that Each has emitted, and that there are
	Saved       int64 // of them, those that writers had to save before a change
	Queued      int64 // bytes of such in memory now
	Spilled     int64 // bytes of such in the file now
}

// Progress may be called by anybody at any time.
func (s *Snapshot) Progress() SnapshotProgress {
	queued, spilled := s.queue.bytes()
	return SnapshotProgress{Keys: s.done.Load(), Total: s.total, Saved: s.saved.Load(), Queued: queued, Spilled: spilled}
}

// Close ends the snapshot. It does not wait, may be called from any goroutine,
// under the gate too, and more than once. Each returns once the call of emit
// under way has; Done tells when everything was given back.
func (s *Snapshot) Close() {
	s.halt(ErrSnapshotClosed)
	s.mu.Lock()
	first := !s.closed
	s.closed = true
	if first && !s.begun {
		close(s.left)
	}
	s.mu.Unlock()
	if first {
		go activity.File(s.windUp)
	}
}

// Done is closed when the memory is given back, and the next snapshot may begin.
func (s *Snapshot) Done() <-chan struct{} { return s.finished }

// halt ends the saving of entries; the first reason counts.
func (s *Snapshot) halt(err error) {
	s.mu.Lock()
	if s.err == nil {
		s.err = err
	}
	s.mu.Unlock()
	s.halted.Store(true)
}

func (s *Snapshot) reason() error {
	if !s.halted.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// windUp gives everything back. All entries must have the parity of their
// partition again before that, so it walks over those that are left.
func (s *Snapshot) windUp() {
	<-s.left
	s.queue.stop()
	s.discardRest()
	s.queue.empty()
	s.ks.Gate(func() {
		for i := range s.dbs {
			c := &s.dbs[i]
			c.d.captured = 0
			if c.detached {
				continue
			}
			for _, sh := range c.d.allShards() {
				if refs := sh.space.Unfreeze(); len(refs) > 0 {
					s.ks.house.takeKept(keptTrees{c.d, &sh.space, refs})
				}
			}
		}
		for _, o := range s.orphans {
			s.ks.house.discard(o.remains)
		}
		for i := range s.dbs {
			if s.dbs[i].detached {
				s.ks.house.discardDB(s.dbs[i].d)
			}
		}
		s.ks.snapshot.Store(nil)
	})
	close(s.finished)
}

// adoptDB takes a database that nobody else can reach any more, if the snapshot
// may need it; under the gate.
func (s *Snapshot) adoptDB(d *database) bool {
	if s == nil || d.captured == 0 {
		return false
	}
	c := &s.dbs[d.captured-1]
	c.detached = true
	s.mu.Lock()
	defer s.mu.Unlock()
	c.d.addPending(-c.kept)
	c.kept = 0
	return true
}

// adopt takes the table of a partition that was cleared, if the snapshot may need
// it. The slot is locked.
func (s *Snapshot) adopt(r *remains) bool {
	if s == nil || r.p.snap&snapOpen == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.orphans = append(s.orphans, orphan{r, r.d.captured - 1})
	return true
}

// keep counts n bytes more of blocks that only the snapshot needs as pending.
func (s *Snapshot) keep(db, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keepLocked(db, n)
}

func (s *Snapshot) keepLocked(db, n int) {
	if c := &s.dbs[db]; !c.detached {
		c.kept += int64(n)
		c.d.addPending(int64(n))
	}
}

func tempDir(dir string) string {
	if dir == "" {
		return os.TempDir()
	}
	return dir
}

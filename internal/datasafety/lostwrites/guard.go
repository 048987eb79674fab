package lostwrites

import (
	"maps"
	"slices"
	"sync"
	"time"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/vfs"
	"clusternode/replication"
)

const (
	// Patience is how long a restarted primary waits for its replicas. They try to connect once a second.
	Patience = 10 * time.Second
	// memory is how long a primary remembers an absent replica, and the writes that only such a replica may have. It
	// is the default of repl-backlog-ttl.
	memory = time.Hour
	// askingLasts is how long after its last PSYNC a replica counts as running and not yet promoted.
	askingLasts = 5 * time.Second
)

// State says whether the primary accepts writes.
type State int

// The states.
const (
	Serving State = iota
	Waiting       // for replicas to say what they have
	Lost          // a replica is ahead
)

// Status is the state of a Guard.
type Status struct {
	State State
	// Ahead is the most up-to-date replica in the state Lost.
	Ahead Replica
	// Superseded means that the primary has accepted writes since the crash, which that replica lacks.
	Superseded bool
	// Yields means that a sentinel should promote that replica: it is running, and no write would be lost.
	Yields bool
}

// Host is what a Guard needs from the node. Its methods are called with no lock held.
type Host interface {
	// Replicas returns the addresses of the connected replicas.
	Replicas() []string
	// Changes counts the writes since the start. It may lag.
	Changes() int64
	// SavePosition writes the current replication ID to the AOF, if there is one.
	SavePosition()
	// Changed is called when the state has changed other than by a call of the node.
	Changed()
}

// Options are what a Guard needs. All are required.
type Options struct {
	Config *config.Config
	Log    *redislog.Logger
	FS     vfs.FS
	Host   Host
	Now    func() time.Time
}

// Guard is the restart recovery of one node. It does nothing before Open, and is safe for concurrent use.
type Guard struct {
	Options
	wake chan struct{} // capacity 1: the record has changed

	io   sync.Mutex
	file recordFile // guarded by io
	mark mark

	mu       sync.Mutex
	open     bool // between Open and Close
	loading  bool // Open has found a record, and Loaded has not been called
	record   record
	seen     map[string]time.Time // when each of record.Replicas was last connected
	asked    map[string]time.Time // when each of record.Ahead last sent PSYNC
	awaited  map[string]bool      // the replicas that have not sent PSYNC since the start
	loadedAt time.Time
	changes  int64  // Host.Changes after the load
	complete string // the ID of the files, if they had every write that was acknowledged under it
	newID    bool   // the AOF may lack the ID of the last stream
}

// New returns a Guard.
func New(o Options) *Guard {
	g := &Guard{Options: o, wake: make(chan struct{}, 1), seen: map[string]time.Time{}, asked: map[string]time.Time{}}
	g.mark.offset = unknownOffset
	return g
}

// Open reads the record of the node with this port. Call it before the data is loaded.
func (g *Guard) Open(port int, isReplica bool) {
	g.io.Lock()
	defer g.io.Unlock()
	g.file = newRecordFile(g.FS, g.Config.String("dir"), port)
	r, err := g.file.read()
	if err != nil {
		g.Log.Warning("Cannot read %s, so replicas will synchronize even if they have newer data: %v", g.file.path, err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open = true
	if !isReplica && !g.Config.IsCache() {
		g.record, g.loading = r, len(r.Streams) > 0
	}
	g.ring()
}

// Files describes what a node has loaded.
type Files struct {
	ReplID string // "" if they have none
	Offset int64
	AOF    bool // otherwise the node has loaded its RDB file, or nothing
	Edited bool
}

// Loaded compares the record with the data that the node has loaded. changes is the exact value of Host.Changes.
func (g *Guard) Loaded(f Files, changes int64) {
	g.io.Lock()
	defer g.io.Unlock()
	if g.Status().State == Serving {
		return
	}
	dump, err := g.identify(g.Config.Path("dbfilename"))
	complete := f.AOF && f.ReplID != "" && f.Offset >= readMark(g.file.markPath())

	g.mu.Lock()
	defer g.mu.Unlock()
	defer g.ring()
	g.loading, g.loadedAt, g.changes = false, g.Now(), changes
	replaced := !f.AOF && err == nil && !slices.Contains(g.record.Dumps, dump)
	if replaced || f.Edited {
		g.Log.Notice("The data files were replaced after a crash. Replicas will synchronize with them.")
		g.record = record{}
		return
	}
	g.record.Dumps = nil
	if at := g.record.index(f.ReplID); complete && at >= 0 && !g.record.Streams[at].Crashed {
		g.complete = f.ReplID
	}
	g.record.crash(f, complete)
	g.awaited = map[string]bool{}
	for _, addr := range g.record.Replicas {
		g.seen[addr] = g.loadedAt
		if g.record.hasCrashed() {
			g.awaited[addr] = true
		}
	}
	switch status := g.status(); status.State {
	case Waiting:
		g.Log.Warning("This master has crashed. It accepts no writes for up to %v, until its replicas have "+
			"reported whether they have newer data.", Patience)
	case Lost:
		g.warn(status.Ahead)
	}
}

func (g *Guard) warn(ahead Replica) {
	g.Log.Warning("This master has lost writes in a crash, and refuses further writes. Replica %s has them. Unless a "+
		"sentinel promotes it, run REPLICAOF NO ONE on the node whose data you want to keep.", ahead.Addr())
}

// Status returns the current state.
func (g *Guard) Status() Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.status()
}

func (g *Guard) status() Status {
	switch {
	case g.loading:
		return Status{State: Waiting}
	case len(g.record.Ahead) > 0:
		s, asking := Status{State: Lost, Ahead: slices.MaxFunc(g.record.Ahead, g.record.compare)}, false
		for _, r := range g.record.Ahead {
			if g.record.compare(r, s.Ahead) == 0 && g.Now().Sub(g.asked[r.Addr()]) < askingLasts {
				s.Ahead, asking = r, true
			}
		}
		s.Superseded = g.record.superseded(s.Ahead)
		s.Yields = asking && !s.Superseded
		return s
	case len(g.awaited) > 0:
		return Status{State: Waiting}
	}
	return Status{}
}

// Report takes in a replica's PSYNC, and reports whether the replica is ahead. directed means that REPLICAOF has
// told it to replicate this node. changes is as for Loaded. The caller holds the gate.
func (g *Guard) Report(r Replica, directed bool, changes int64) (ahead bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.loading || !g.record.hasCrashed() {
		return false
	}
	defer g.ring()
	g.noteChanges(changes)
	before := g.status().State
	delete(g.awaited, r.Addr())
	delete(g.asked, r.Addr())
	if ahead = g.record.report(r, directed); ahead && len(g.asked) < maxEntries {
		g.asked[r.Addr()] = g.Now()
	}
	switch after := g.status().State; {
	case after == before:
	case after == Lost:
		g.warn(r)
	case after == Serving:
		g.Log.Notice("No replica keeps newer data. This master accepts writes.")
	}
	return ahead
}

func (g *Guard) noteChanges(changes int64) {
	if changes > g.changes {
		g.record.supersede()
	}
}

// Attach records a replica that is about to get the node's data. savedAt is the current offset if the RDB file has all
// of that data, and otherwise negative. The caller holds the gate.
func (g *Guard) Attach(addr string, id replication.Identity, savedAt int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.open {
		return
	}
	// The other replicas of a promoted node still have its previous ID.
	if len(g.record.Streams) == 0 && id.ID2 != replication.NoID && g.loadedAt.IsZero() {
		g.record.addStream(id.ID2, max(savedAt, nothing))
	}
	if g.record.addStream(id.ID, max(savedAt, nothing)) {
		g.newID = true
	}
	if _, known := g.seen[addr]; known || len(g.seen) < maxEntries {
		g.seen[addr] = g.Now()
	}
	g.ring()
}

// HasAllOf reports whether the node is known to have loaded every write that was acknowledged under a replication ID.
func (g *Guard) HasAllOf(id string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return id != "" && id == g.complete
}

// AcceptLoss makes the node's data authoritative, for REPLICAOF NO ONE.
func (g *Guard) AcceptLoss() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.status().State != Serving {
		g.Log.Warning("This master accepts writes again. Replicas will give up the writes that it has lost.")
	}
	g.record.giveUp()
	g.loading, g.awaited = false, nil
	g.ring()
}

// Resign forgets everything, because the node becomes a replica.
func (g *Guard) Resign() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forget()
	g.loadedAt, g.complete = time.Time{}, ""
	g.ring()
}

func (g *Guard) forget() {
	g.record, g.loading, g.awaited = record{}, false, nil
	clear(g.seen)
}

// ShutDown records a clean shutdown. That does not end a recovery, which the next start continues.
func (g *Guard) ShutDown() {
	g.mu.Lock()
	if g.status().State == Serving {
		g.forget()
	}
	g.mu.Unlock()
	g.Close()
}

// Close writes the record for the last time.
func (g *Guard) Close() {
	g.io.Lock()
	defer g.io.Unlock()
	g.save()
	g.mark.close()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open = false
}

func (g *Guard) ring() {
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

// Run keeps the record current and ends the wait for replicas, until stop is closed. Call it after Loaded.
func (g *Guard) Run(stop <-chan struct{}) {
	for {
		var tick <-chan time.Time
		if g.review() {
			tick = time.After(osproc.Aligned(time.Second))
		}
		select {
		case <-tick:
		case <-g.wake:
		case <-stop:
			return
		}
	}
}

// review applies the time limits and saves the record. It reports whether there is one.
func (g *Guard) review() (active bool) {
	connected, changes := g.Host.Replicas(), g.Host.Changes()
	g.mu.Lock()
	before := g.status().State
	g.noteChanges(changes)
	g.expire(connected)
	changed, newID := g.status().State != before, g.newID
	g.newID, active = false, len(g.record.Streams) > 0
	g.mu.Unlock()

	g.io.Lock()
	g.save()
	g.io.Unlock()
	if changed {
		g.Host.Changed()
	}
	if newID {
		g.Host.SavePosition()
	}
	return active
}

func (g *Guard) expire(connected []string) {
	now := g.Now()
	if len(g.awaited) > 0 && now.Sub(g.loadedAt) >= Patience {
		if len(g.record.Ahead) == 0 {
			g.Log.Warning("This master accepts writes although these replicas have not reconnected: %v",
				slices.Sorted(maps.Keys(g.awaited)))
		}
		g.awaited = nil
	}
	if g.Config.IsCache() {
		g.record.giveUp()
		g.awaited = nil
	}
	if g.status().State != Serving {
		return
	}
	if now.Sub(g.loadedAt) >= memory {
		g.record.giveUp()
	}
	for addr, at := range g.seen {
		if slices.Contains(connected, addr) {
			g.seen[addr] = now
		} else if now.Sub(at) >= memory {
			delete(g.seen, addr)
		}
	}
	if len(g.seen) == 0 {
		g.forget()
	}
}

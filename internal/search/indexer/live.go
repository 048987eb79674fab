package indexer

import (
	"sync"
	"sync/atomic"

	"clusternode/internal/search/index"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
	"clusternode/internal/sys/chans"
	"clusternode/keyspace"
	"clusternode/slots"
)

// maxQueued is the length of a queue at which its clients wait, until half of it is left. It bounds
// how long a query waits for earlier writes.
const maxQueued = 2048

// liveIndex is what commands, queries and the writer share of one index.
type liveIndex struct {
	owner  *Indexer
	db     int
	source atomic.Pointer[source.Source] // changed under mu, with def
	arena  *memory.Arena

	hurry  chan struct{} // tells the writer not to wait for more changes
	closed chan struct{} // closed under mu when the index is dropped or redefined
	writes atomic.Uint64 // counts all reports from the keyspace; changed under mu
	uses   atomic.Int64
	spent  atomic.Int64 // the nanoseconds of the writer's batches

	mu  sync.Mutex
	def *schema.Definition // changed only by adopt, which holds Indexer.mu too
	// index is nil before the first build. Only the writer changes or replaces it.
	index     *index.Index
	queue     queue
	todo      tasks
	build     build
	extension extension
	lag       lag
	restoring bool // the shard has served the index before this build
	// seed is a view of the index that this one replaces. Its graphs are reused.
	seed *index.View

	tidy     bool          // an old view was released, so maintenance may free memory
	writing  bool          // the writer's goroutine exists
	progress chan struct{} // closed at the next publication; nil if no query waits
	backlog  chan struct{} // closed when the queue is short; nil if no client waits

	usage    usage
	failures failures
	// version counts the steps in which the writer changed the index. saved is that of the graph file.
	version, saved uint64
	savedSegments  index.Sealed
}

// tasks are what the writer must do before the index can be queried again.
type tasks struct {
	rebuild  bool       // changes are not queued meanwhile, because the scan will find their keys
	cleared  *slots.Set // slots whose documents must be deleted, or nil
	redefine bool       // the definition has other synonyms or more fields
	extend   bool       // it has more fields

	clearedInUnit bool // a transaction or script may have cleared those slots; unlike a reshard, it takes the gate
}

// changed queues a key. hasType says that it now has the index's type. Otherwise it is of interest only
// if removed has queued it.
func (l *liveIndex) changed(c keyspace.Change, hasType bool, fields source.Changed) keyspace.Backlog {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !hasType && l.queue.pending[string(c.Key)] == nil {
		return nil
	}
	queued := l.addLocked(c.Slot(), c.Key, fields)
	if queued == nil {
		return nil
	}
	if c.Unit.Writer != nil {
		l.queue.join(queued, c.Unit)
	}
	if l.queue.length < maxQueued {
		return nil
	}
	if l.backlog == nil {
		l.backlog = make(chan struct{})
		l.owner.counters.writeDelays.Add(1)
		l.hurryWriter()
	}
	return l.backlog
}

func (l *liveIndex) removed(slot slots.Slot, key []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if queued := l.addLocked(slot, key, source.Everything); queued != nil {
		l.queue.markRemoval(queued)
		l.accountLocked()
	}
}

// addLocked queues a key. It returns nil if that is not necessary.
func (l *liveIndex) addLocked(slot slots.Slot, key []byte, fields source.Changed) *change {
	l.writes.Add(1)
	if l.todo.rebuild {
		return nil
	}
	l.startWriterLocked()
	return l.queue.add(slot, key, fields)
}

func (l *liveIndex) cleared(slot slots.Slot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes.Add(1)
	if l.todo.cleared == nil {
		l.todo.cleared = new(slots.Set)
	}
	l.todo.cleared.Add(slot)
	l.todo.clearedInUnit = l.todo.clearedInUnit || l.owner.options.KS.GatePending()
	l.startWriterLocked()
}

func (l *liveIndex) replaced() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.discardLocked()
}

// discardLocked gives up the contents of the index. The writer frees them.
func (l *liveIndex) discardLocked() {
	l.writes.Add(1)
	l.todo.rebuild = true
	if !chans.IsClosed(l.closed) {
		l.owner.building.Store(l, nil)
	}
	l.accountLocked()
	l.announceLocked()
	l.startWriterLocked()
	l.hurryWriter()
}

// close ends the index. Its readers stay valid.
func (l *liveIndex) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.closed)
	l.owner.building.Delete(l)
	l.discardLocked()
}

// releaseView releases a view that was acquired at some version.
func (l *liveIndex) releaseView(v *index.View, version uint64) {
	v.Release()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.version != version {
		l.tidy = true
		l.startWriterLocked()
	}
}

// startWriterLocked makes sure that a writer runs. The last one leaves writing set.
func (l *liveIndex) startWriterLocked() {
	if !l.writing {
		l.writing = true
		l.owner.tasks.Go(func() { runWriter(l) })
	}
}

func (l *liveIndex) hurryWriter() {
	chans.Notify(l.hurry)
}

// announceLocked wakes the queries and clients that may be able to continue.
func (l *liveIndex) announceLocked() {
	if l.progress != nil {
		close(l.progress)
		l.progress = nil
	}
	if l.backlog != nil && (l.queue.length <= maxQueued/2 || l.todo.rebuild) {
		close(l.backlog)
		l.backlog = nil
	}
}

// completeLocked reports whether the published index and the queue together account for every key.
// They may lack the fields of an extension.
func (l *liveIndex) completeLocked() bool { return l.todo == tasks{} && !l.build.running }

// isNewLocked reports whether the index is being built from the beginning, or is about to be.
func (l *liveIndex) isNewLocked() bool { return l.todo.rebuild || l.build.running && l.build.took == 0 }

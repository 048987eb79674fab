package indexer

import (
	"runtime"
	"sync"

	"clusternode/internal/search/index"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/settings"
	"clusternode/internal/search/source"
	"clusternode/keyspace"
)

// Options configure an Indexer.
type Options struct {
	KS       *keyspace.Keyspace
	Settings *settings.Settings
	// Loaded is closed when the node has loaded its data. No index is built before. It may be nil.
	Loaded <-chan struct{}
	// Starting reports whether the node has yet to serve. An index that it gets meanwhile is not new. It may be nil.
	Starting func() bool
	// Overfull reports whether a database is so far above a memory limit that builds must pause. It must
	// not wait, and may be nil.
	Overfull func(db int) bool
	// ValueGap is for index.Index.SetValueGap. 0 means the default.
	ValueGap uint32
	// Files stores segments and graphs. If it is nil, they are not saved.
	Files *Files
}

// Indexer holds the indexes of a node. Except for Open and Close, its methods never wait, and may be
// called under any lock of the keyspace.
type Indexer struct {
	options   Options
	executors executors
	turns     chan struct{} // limits how many writers compute at once
	tasks     sync.WaitGroup
	counters  counters
	saver     saver
	building  sync.Map // has at least every *liveIndex that is being built

	mu        sync.RWMutex
	databases map[int]*database // nil after Close
}

// New returns an Indexer without indexes.
func New(o Options) *Indexer {
	return &Indexer{
		options: o, executors: executors{ks: o.KS}, turns: make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1)),
		databases: map[int]*database{},
	}
}

func (in *Indexer) newIndex(def *schema.Definition, allocator memory.Allocator) *index.Index {
	ix := index.New(def, allocator)
	if gap := in.options.ValueGap; gap != 0 {
		ix.SetValueGap(gap)
		ix.Publish()
	}
	return ix
}

// Set creates or redefines the index with def's name, and builds it in the background. An index whose
// definition only gains fields or changes its synonyms is kept.
func (in *Indexer) Set(db int, def *schema.Definition) error {
	compiled, err := source.New(def)
	if err != nil {
		return err
	}
	restoring := in.options.Starting != nil && in.options.Starting()
	in.mu.Lock()
	defer in.mu.Unlock()
	old := in.findLocked(db, def.Name)
	if in.databases == nil || old != nil && old.adopt(def, compiled) {
		return nil
	}
	ks := in.options.KS
	l := &liveIndex{
		owner: in, db: db, def: def, arena: memory.NewArena(ks.Pool()),
		hurry: make(chan struct{}, 1), closed: make(chan struct{}),
		todo: tasks{rebuild: true}, restoring: restoring, usage: usage{account: ks.NewIndexAccount(db)},
	}
	l.source.Store(compiled)
	if old != nil {
		l.seed = old.graphView()
		old.close()
	}
	d, observed := in.databases[db]
	if !observed {
		d = &database{indexes: map[string]*liveIndex{}}
		in.databases[db] = d
	}
	d.indexes[def.Name] = l
	d.updateRoutes()
	if !observed {
		ks.Observe(db, d)
	}
	l.replaced() // the scan may begin only now that changes are reported
	return nil
}

// Drop removes an index, if it exists, and its files.
func (in *Indexer) Drop(db int, name string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if l := in.findLocked(db, name); l != nil {
		in.dropLocked(l)
		in.saver.dropped = true
		in.updateFilesLocked(false)
	}
}

func (in *Indexer) dropLocked(l *liveIndex) {
	d := in.databases[l.db]
	delete(d.indexes, l.def.Name)
	d.updateRoutes()
	if len(d.indexes) == 0 {
		in.options.KS.Unobserve(l.db, d)
		delete(in.databases, l.db)
	}
	l.close()
}

func (in *Indexer) find(db int, name string) *liveIndex {
	in.mu.RLock()
	defer in.mu.RUnlock()
	return in.findLocked(db, name)
}

func (in *Indexer) findLocked(db int, name string) *liveIndex {
	if d := in.databases[db]; d != nil {
		return d.indexes[name]
	}
	return nil
}

func (in *Indexer) all() (list []*liveIndex) {
	in.mu.RLock()
	defer in.mu.RUnlock()
	for _, d := range in.databases {
		list = append(list, d.routes.Load().all...)
	}
	return list
}

// Close finishes saving, and releases all indexes. Every Reader must be closed.
func (in *Indexer) Close() {
	in.stopSaver()
	in.mu.Lock()
	for db, d := range in.databases {
		in.options.KS.Unobserve(db, d)
		for _, l := range d.indexes {
			l.close()
		}
	}
	in.databases = nil
	in.mu.Unlock()
	in.tasks.Wait()
	in.executors.close()
}

// executors lends registrations with the gate to writers and readers.
type executors struct {
	ks   *keyspace.Keyspace
	mu   sync.Mutex
	free []*keyspace.Executor
}

// keptExecutors limits the unused executors, because taking the gate visits each.
const keptExecutors = 32

func (e *executors) get() *keyspace.Executor {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := len(e.free)
	if n == 0 {
		return e.ks.NewExecutor("search")
	}
	x := e.free[n-1]
	e.free = e.free[:n-1]
	return x
}

func (e *executors) put(x *keyspace.Executor) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.free) == keptExecutors {
		x.Close()
		return
	}
	e.free = append(e.free, x)
}

func (e *executors) close() {
	for _, x := range e.free {
		x.Close()
	}
	e.free = nil
}

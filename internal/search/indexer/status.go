package indexer

import (
	"errors"
	"maps"
	"sync/atomic"
	"time"

	"clusternode/internal/search/index"
	"clusternode/internal/search/source"
)

// Status describes an index on this node.
type Status struct {
	// Info is that of the published view, which lacks the queued keys.
	Info   index.Info
	Memory int64
	Uses   int64

	Indexing     bool    // it is being built
	Paused       bool    // its build waits for memory
	Progress     float64 // from 0 to 1
	IndexingTime time.Duration

	// Failures counts how often a key could not be indexed since the last build began.
	Failures                int64
	LastError, LastErrorKey string
	FieldFailures           map[string]Failure
}

// Failure describes the keys that could not be indexed.
type Failure struct {
	Count              int64
	LastError, LastKey string
}

type failures struct {
	all     Failure
	byField map[string]Failure
}

const maxShownKey = 1024

func (l *liveIndex) countFailure(key []byte, err error) {
	l.owner.counters.failures.Add(1)
	shown := string(key[:min(len(key), maxShownKey)])
	l.mu.Lock()
	defer l.mu.Unlock()
	f := &l.failures
	f.all = Failure{f.all.Count + 1, err.Error(), shown}
	if bad := (*source.FieldError)(nil); errors.As(err, &bad) {
		if f.byField == nil {
			f.byField = map[string]Failure{}
		}
		f.byField[bad.Field] = Failure{f.byField[bad.Field].Count + 1, err.Error(), shown}
	}
}

// Status describes an index, and reports whether it exists.
func (in *Indexer) Status(db int, name string) (Status, bool) {
	l := in.find(db, name)
	if l == nil {
		return Status{}, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	f := &l.failures
	s := Status{
		Memory: l.memoryLocked(), Uses: l.uses.Load(),
		Indexing: l.buildingLocked(), Progress: l.progressLocked(), IndexingTime: time.Duration(l.spent.Load()),
		Paused:   l.pausedLocked(&l.build) || l.pausedLocked(&l.extension.build),
		Failures: f.all.Count, LastError: f.all.LastError, LastErrorKey: f.all.LastKey, FieldFailures: maps.Clone(f.byField),
	}
	if !l.todo.rebuild {
		s.Info = infoOf(l.index)
	}
	return s, true
}

type counters struct {
	failures, writeDelays         atomic.Int64
	graphsSaved, graphsLoaded     atomic.Int64
	segmentsSaved, segmentsLoaded atomic.Int64
}

// Totals sums up the indexes of a node.
type Totals struct {
	Indexes, Building, Documents, Queued, Memory int64
	// LongestBuild is for how long the oldest running build has made queries wait, and LongestQueue is the
	// most keys that one index has queued.
	LongestBuild time.Duration
	LongestQueue int64
	// SaveError is why the last saving of files failed, or empty.
	SaveError string

	// These count since the node started.
	Failures, WriteDelays, GraphsSaved, GraphsLoaded, SegmentsSaved, SegmentsLoaded int64
}

// Totals takes no lock of the keyspace.
func (in *Indexer) Totals() Totals {
	c := &in.counters
	t := Totals{Failures: c.failures.Load(), WriteDelays: c.writeDelays.Load(), GraphsSaved: c.graphsSaved.Load(), GraphsLoaded: c.graphsLoaded.Load()}
	t.SegmentsSaved, t.SegmentsLoaded = c.segmentsSaved.Load(), c.segmentsLoaded.Load()
	for _, l := range in.all() {
		l.addTo(&t)
	}
	in.mu.RLock()
	defer in.mu.RUnlock()
	if in.saver.err != nil && t.Indexes > 0 {
		t.SaveError = in.saver.err.Error()
	}
	return t
}

func (l *liveIndex) addTo(t *Totals) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t.Indexes++
	t.Documents += l.usage.documents
	t.Queued += int64(l.queue.length)
	t.LongestQueue = max(t.LongestQueue, int64(l.queue.length))
	t.Memory += l.memoryLocked()
	if l.buildingLocked() {
		t.Building++
	}
	if l.build.running && l.build.took == 0 {
		t.LongestBuild = max(t.LongestBuild, time.Since(l.build.began))
	}
	if l.extension.running {
		t.LongestBuild = max(t.LongestBuild, time.Since(l.extension.began))
	}
}

func (l *liveIndex) buildingLocked() bool { return !l.completeLocked() || l.extension.running }

package info

import (
	"sync"
	"time"

	"clusternode/internal/appendonly"
	"clusternode/internal/datasafety/lostwrites"
	"clusternode/internal/observe/meminfo"
	"clusternode/internal/sentinel"
	"clusternode/internal/snapshot"
	"clusternode/internal/storage/archive"
	"clusternode/keyspace"
	"clusternode/metrics"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
)

// sample is the state of a node as one INFO command or one scrape sees it. It reads each of the cached sources
// when the first field needs it. A section therefore costs only what it shows, and its fields agree with each other.
type sample struct {
	*Node
	Request
	scrape    bool // Prometheus is asking, not a client
	anonymous bool // it has not logged in

	cache struct {
		clock        lazy[time.Time]
		buffers      lazy[bufferSizes]
		memory       lazy[meminfo.Usage]
		cpu          lazy[cpuTimes]
		housekeeping lazy[keyspace.HouseStats]
		aof          lazy[appendonly.Stats]
		saveProgress lazy[snapshot.Progress]
		load         lazy[*snapshot.Loading]
		archive      lazy[archive.Info]
		primaryLink  lazy[replica.Stats]
		lostWrites   lazy[lostwrites.Status]
		replicas     lazy[[][]*primary.Replica]
		clusterInfo  lazy[map[string]int64]
		sentinel     lazy[sentinel.Status]
	}

	// rowSpace holds the current row of a family, so that rows need no allocation.
	rowSpace struct {
		row    metrics.Row
		labels [1]string
		fields [5]metrics.Field
	}
}

// samplePool holds zeroed samples, so that INFO leaves no garbage.
var samplePool = sync.Pool{New: func() any { return new(sample) }}

// lazy is a value that is read at most once.
type lazy[T any] struct {
	value T
	valid bool
}

// get returns the value, and calls read if this is the first call.
func (l *lazy[T]) get(read func() T) *T {
	if !l.valid {
		l.value = read()
		l.valid = true
	}
	return &l.value
}

// row returns a row with one label. It is valid until the next call.
func (s *sample) row(name, label string, fields ...metrics.Field) *metrics.Row {
	space := &s.rowSpace
	space.labels[0] = label
	space.row = metrics.Row{Name: name, Labels: space.labels[:], Fields: append(space.fields[:0], fields...)}
	return &space.row
}

// clock returns the exact time of its first call.
func (s *sample) clock() time.Time { return *s.cache.clock.get(time.Now) }

// totals returns the counters of all workers. The host caches them.
func (s *sample) totals() *Totals { return s.Host.Totals() }

// housekeeping returns the counters of active expiration and defragmentation.
func (s *sample) housekeeping() *keyspace.HouseStats {
	return s.cache.housekeeping.get(func() keyspace.HouseStats { return s.Counters.Housekeeping(s.Keyspace) })
}

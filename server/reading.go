package server

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/appendonly"
	"clusternode/internal/observe/meminfo"
	"clusternode/internal/sentinel"
	"clusternode/internal/snapshot"
	"clusternode/internal/storage/archive"
	"clusternode/keyspace"
	"clusternode/metrics"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
)

// reading is one look at a server, for one INFO or one scrape. Each source is
// asked once, when the first figure wants it, so INFO of one section costs
// what that section needs.
type reading struct {
	s    *Server
	w    *worker // the one who asks, see onLoop; nil: no command does
	self *conn   // the connection that asks; nil: none does
	now  int64   // unix milliseconds

	sum       *totals
	usage     *clientUsage
	mem       *meminfo.Usage
	cpu       *cpuReading
	house     *keyspace.HouseStats
	above     *replica.Stats
	followers [][]*primary.Replica
	cluster   map[string]int64
	aofStats  *appendonly.Stats
	snap      *snapshot.Progress
	status    *sentinel.Status
	loadNow   *snapshot.Loading // valid if looked
	looked    bool
	published bool      // sum and usage come from readPublished
	wall      time.Time // see clock

	// room is what the pointers above and the current row point to, so that INFO leaves no garbage.
	room struct {
		sum     totals
		usage   clientUsage
		mem     meminfo.Usage
		cpu     cpuReading
		house   keyspace.HouseStats
		above   replica.Stats
		aof     appendonly.Stats
		snap    snapshot.Progress
		archive archive.Info
		row     metrics.Row
		labels  [1]string
		fields  [5]metrics.Field
	}
}

var spareReadings = sync.Pool{New: func() any { return new(reading) }}

// release lets another command reuse the reading and everything that its methods returned. Calling it is optional.
func (r *reading) release() {
	if r.sum != nil && !r.published {
		spareTotals.Put(r.sum)
	}
	errors := r.room.sum.errors
	clear(errors)
	*r = reading{}
	r.room.sum.errors = errors
	spareReadings.Put(r)
}

// row returns a row with one label. It is valid until the next call.
func (r *reading) row(name, label string, fields ...metrics.Field) *metrics.Row {
	r.room.labels[0] = label
	r.room.row = metrics.Row{Name: name, Labels: r.room.labels[:], Fields: append(r.room.fields[:0], fields...)}
	return &r.room.row
}

// clock is the exact time of its first call.
func (r *reading) clock() time.Time {
	if r.wall.IsZero() {
		r.wall = time.Now()
	}
	return r.wall
}

// look begins a reading that no command asks for.
func (s *Server) look() *reading { return &reading{s: s, now: time.Now().UnixMilli()} }

// totals are the counters of all workers.
func (r *reading) totals() *totals {
	if r.sum == nil {
		r.askLoops()
	}
	return r.sum
}

// readPublished takes the counters from what the loops have published, if a loop asks and they are up to date.
func (r *reading) readPublished() bool {
	if r.w == nil || r.w.l == nil || r.w.stopped() || slices.ContainsFunc(r.s.loops, func(l *loop) bool { return l.published.behind.Load() }) {
		return false
	}
	r.w.publishAll()
	r.sum, r.usage = &r.room.sum, &r.room.usage
	r.s.addPublished(r.sum, r.usage)
	r.w.l.slice(0, usageSlice, r.usage.add)
	r.published = true
	return true
}

// askLoops brings the counters of all workers and the longest buffers: one
// message to each loop, to all of them at once. The buffers are those that the
// loops noted lately and, so that a node with few clients knows at once, what
// some connections hold now; a loop with thousands is not to stop for them.
func (r *reading) askLoops() {
	var mu sync.Mutex
	t, u := borrowTotals(r.s), &r.room.usage
	r.onLoops(func(l *loop) {
		mu.Lock()
		defer mu.Unlock()
		w := l.worker()
		t.add(w)
		if !r.w.stopped() && w != r.w { // this is the loop's thread; see processor for the asking one
			w.publishAll()
		}
		t.thread.Sys += w.meter.thread.Sys
		t.thread.User += w.meter.thread.User
		in, out := w.meter.recent.Longest(w.last)
		u.maxIn, u.maxOut = max(u.maxIn, in), max(u.maxOut, out)
		l.slice(0, usageSlice, u.add)
	})
	r.s.pool.mu.Lock()
	t.addTotals(r.s.pool.counted)
	r.s.pool.mu.Unlock()
	r.sum, r.usage = t, u
}

// onLoops runs f on the thread of each loop and waits for all of them; with the
// world stopped, or on the only loop, it runs here.
func (r *reading) onLoops(f func(l *loop)) {
	if r.givesUp() {
		return
	}
	if r.w.stopped() || r.w != nil && r.w.l != nil {
		for _, l := range r.s.loops {
			f(l)
		}
		return
	}
	done := make([]chan struct{}, len(r.s.loops))
	for i, l := range r.s.loops {
		done[i] = make(chan struct{})
		l.post(message{kind: messageCall, call: func() { f(l); close(done[i]) }})
	}
	for i, l := range r.s.loops {
		select {
		case <-done[i]:
		case <-l.exited:
		}
	}
}

// givesUp is called before other loops are asked. A loop must not wait for them, so its
// command gives up, and the rest of the reading is discarded.
func (r *reading) givesUp() bool {
	if r.w == nil || r.w.l == nil || r.w.stopped() || len(r.s.loops) == 1 {
		return false
	}
	r.w.cx.GiveUp()
	return true
}

// clients are the longest buffers of connections.
func (r *reading) clients() *clientUsage {
	r.totals()
	u := r.usage
	if u.complete {
		return u
	}
	for _, k := range r.s.net.streams.list() {
		if &k.conn == r.self {
			u.add(r.self)
			continue
		}
		k.peek(u.add, u.addView)
	}
	u.complete = true
	return u
}

// housekeeping are its counters since the last CONFIG RESETSTAT.
func (r *reading) housekeeping() *keyspace.HouseStats {
	if r.house == nil {
		h := r.s.ks.HouseStats()
		if base := r.s.counters.houseBase.Load(); base != nil {
			h = h.Since(*base)
		}
		r.room.house = h
		r.house = &r.room.house
	}
	return r.house
}

// clusterInfo are the numbers of CLUSTER INFO; nil without cluster support.
func (r *reading) clusterInfo() map[string]int64 {
	if r.cluster == nil && r.s.bus != nil {
		view := r.s.bus.node.View()
		r.cluster = make(map[string]int64)
		for line := range strings.SplitSeq(string(view.AppendInfo(nil, r.s.bus.node.LinkStats())), "\r\n") {
			name, text, _ := strings.Cut(line, ":")
			if n, err := strconv.ParseInt(text, 10, 64); err == nil {
				r.cluster[name] = n
			}
		}
		if view.OK() {
			r.cluster["cluster_state"] = 1
		}
	}
	return r.cluster
}

// clientUsage is what connections hold.
type clientUsage struct {
	maxIn, maxOut int  // bytes, the longest of the buffers now and lately
	complete      bool // connections with goroutines are counted in
}

// add counts a connection in; its owner calls it.
func (u *clientUsage) add(c *conn) {
	if v := c.frozen; v != nil {
		u.addView(v)
		return
	}
	u.maxIn, u.maxOut = max(u.maxIn, len(c.in)), max(u.maxOut, c.out.Len())
}

// addView counts in a connection that a pooled worker has, as it was before.
func (u *clientUsage) addView(v *clientView) {
	u.maxIn, u.maxOut = max(u.maxIn, v.QBuf), max(u.maxOut, v.OMem)
}

// usageSlice is how many connections a loop looks at for a reading: some tens of
// microseconds' worth.
const usageSlice = 250

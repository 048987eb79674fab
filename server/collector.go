package server

import (
	"slices"
	"sync"

	"clusternode/internal/observe/info"
	"clusternode/internal/observe/latency"
	"clusternode/internal/sys/osproc"
)

// collector gathers the statistics that the event loops and the pool own, for one INFO command or one scrape.
// It asks the loops only when a statistic is needed, and for their counters only once.
type collector struct {
	s    *Server
	w    *worker // the worker that runs the command; nil for a scrape
	self *conn   // the connection that sent the command; nil for a scrape

	totals    info.Totals
	usage     clientUsage
	collected bool // totals and usage are valid
	published bool // they come from readPublished
}

// collectorPool holds unused collectors, because their totals are larger than an INFO reply.
var collectorPool = sync.Pool{New: func() any { return new(collector) }}

// borrowCollector returns a collector for the command of self that w runs.
func borrowCollector(w *worker, self *conn) *collector {
	c := collectorPool.Get().(*collector)
	c.s, c.w, c.self = w.s, w, self
	return c
}

// release lets another command reuse the collector and the totals that it has returned.
func (c *collector) release() {
	c.totals.Reset(0)
	*c = collector{totals: c.totals}
	collectorPool.Put(c)
}

// Totals returns the counters of all workers.
func (c *collector) Totals() *info.Totals {
	if !c.collected {
		c.askLoops()
	}
	return &c.totals
}

// MaxBuffers returns the largest recent query buffer and output buffer of any client.
func (c *collector) MaxBuffers() (input, output int) {
	if !c.collected {
		c.askLoops()
	}
	u := &c.usage
	for _, k := range c.s.net.streams.list() {
		if &k.conn == c.self {
			u.add(c.self)
			continue
		}
		k.peek(u.add, u.addView)
	}
	return u.maxIn, u.maxOut
}

// LoopTime returns the CPU time of the event loops.
func (c *collector) LoopTime() osproc.ThreadTime {
	if !c.w.onRunningLoop() || c.published || c.givesUp() {
		return c.Totals().LoopTime
	}
	// The command runs on the thread of the only loop.
	m := &c.w.meter
	m.thread = m.threadBase.Plus(osproc.ThreadTimes())
	return m.thread
}

// CommandTimes returns the summed latency histograms of all workers, or nil if the command has given up.
func (c *collector) CommandTimes() *latency.Histograms {
	if c.givesUp() {
		return nil
	}
	return c.s.commandTimes(c.w)
}

// readPublished takes the counters from what the loops have published, which needs no wait. It fails unless the
// command runs on a loop and all published counters are up to date.
func (c *collector) readPublished() bool {
	isBehind := func(l *loop) bool { return l.published.behind.Load() }
	if !c.w.onRunningLoop() || slices.ContainsFunc(c.s.loops, isBehind) {
		return false
	}
	c.w.publishAll()
	c.s.addPublished(&c.totals, &c.usage)
	c.w.l.slice(0, usageSlice, c.usage.add)
	c.collected = true
	c.published = true
	return true
}

// askLoops sums the counters of all workers and finds the largest buffers, with one message to each loop.
// A loop reports its recent peaks and the current buffers of its first connections. That is exact for a node with
// few clients, and does not delay a loop that has thousands.
func (c *collector) askLoops() {
	var mu sync.Mutex
	t, u := &c.totals, &c.usage
	t.Reset(c.s.env.Table.Len())
	c.onLoops(func(l *loop) {
		mu.Lock()
		defer mu.Unlock()
		w := l.worker()
		w.meter.addTo(t)
		if !c.w.stopped() && w != c.w { // this is the loop's thread; LoopTime measures that of the asking loop
			w.publishAll()
		}
		t.LoopTime = t.LoopTime.Plus(w.meter.thread)
		in, out := w.meter.recent.Longest(w.last)
		u.maxIn, u.maxOut = max(u.maxIn, in), max(u.maxOut, out)
		l.slice(0, usageSlice, u.add)
	})
	c.s.pool.mu.Lock()
	t.Add(c.s.pool.counted)
	c.s.pool.mu.Unlock()
	c.collected = true
}

// onLoops runs f on the threads of all loops at once, and waits for them. If the world is stopped or the command
// runs on the only loop, it calls f directly.
func (c *collector) onLoops(f func(l *loop)) {
	if c.givesUp() {
		return
	}
	if c.w.stopped() || c.w.onRunningLoop() {
		for _, l := range c.s.loops {
			f(l)
		}
		return
	}
	done := make([]chan struct{}, len(c.s.loops))
	for i, l := range c.s.loops {
		done[i] = make(chan struct{})
		l.post(message{kind: messageCall, call: func() { f(l); close(done[i]) }})
	}
	for i, l := range c.s.loops {
		select {
		case <-done[i]:
		case <-l.exited:
		}
	}
}

// givesUp reports whether the command runs on one of several loops, and must not wait for the others. In that case
// the command gives up: its reply is discarded, and a pooled worker runs it again.
func (c *collector) givesUp() bool {
	if !c.w.onRunningLoop() || len(c.s.loops) == 1 {
		return false
	}
	c.w.cx.GiveUp()
	return true
}

// onRunningLoop reports whether w is the worker of an event loop and has not stopped the world. w may be nil.
func (w *worker) onRunningLoop() bool { return w != nil && w.l != nil && !w.stopped() }

// clientUsage has the largest buffers of the connections that were added.
type clientUsage struct {
	maxIn, maxOut int // bytes
}

// add includes a connection. Its owner calls it.
func (u *clientUsage) add(c *conn) {
	if v := c.frozen; v != nil {
		u.addView(v)
		return
	}
	u.maxIn, u.maxOut = max(u.maxIn, len(c.in)), max(u.maxOut, c.out.Len())
}

// addView includes a connection that a pooled worker has, as it was before the offload.
func (u *clientUsage) addView(v *clientView) {
	u.maxIn, u.maxOut = max(u.maxIn, v.QBuf), max(u.maxOut, v.OMem)
}

// usageSlice is how many connections a loop examines for a collector. That takes some tens of microseconds.
const usageSlice = 250

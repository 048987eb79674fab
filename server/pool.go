package server

import (
	"cmp"
	"runtime"
	"slices"
	"sync"

	"clusternode/arena"
	"clusternode/internal/access/fanout"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/commit"
	"clusternode/internal/observe/activity"
	"clusternode/internal/observe/info"
	"clusternode/internal/sys/bufpool"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/isolation"
)

// pool hands out workers to goroutines: for offloaded commands and for
// connections that have no loop.
type pool struct {
	s  *Server
	mu sync.Mutex
	// guarded by mu
	free []*worker
	all  []*worker
	// counted sums what the workers counted until they were given back.
	counted   *info.Totals
	published published
	// long bounds how many long commands run at once; waiting ones (Blocks)
	// have their own bound, so that CLUSTER INFO answers during ten LCS.
	long, waiting chan struct{}
	// queries may wait for other nodes, whose requests therefore have places of their own.
	queries, requests chan struct{}
}

const (
	maxLong     = 8
	maxWaiting  = 64
	maxQueries  = 32
	maxRequests = 256
)

func newPool(s *Server) *pool {
	return &pool{
		s: s, counted: newTotals(s), long: make(chan struct{}, maxLong), waiting: make(chan struct{}, maxWaiting),
		queries: make(chan struct{}, maxQueries), requests: make(chan struct{}, maxRequests),
	}
}

// use lends f a worker that has entered the keyspace.
func (p *pool) use(f func(w *worker)) {
	activity.Command(func() {
		w := p.get()
		f(w)
		p.put(w)
	})
}

// goUse is use on a new goroutine.
func (p *pool) goUse(f func(w *worker)) { p.s.tasks.Go(func() { p.use(f) }) }

// get borrows a worker and enters its executor. Prefer use: the caller must run under activity.Command.
func (p *pool) get() *worker {
	p.mu.Lock()
	w := p.takeLocked()
	p.mu.Unlock()
	w.x.Enter()
	w.tick()
	w.fence()
	return w
}

// exchange takes a worker out of the pool for good, and adopts a busy one in its place.
func (p *pool) exchange(busy *worker) *worker {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.takeLocked()
	p.all[slices.Index(p.all, w)] = busy
	return w
}

func (p *pool) takeLocked() (w *worker) {
	if n := len(p.free); n > 0 {
		w, p.free = p.free[n-1], p.free[:n-1]
	} else {
		w = p.s.newWorker("pool", nil)
		p.all = append(p.all, w)
	}
	return w
}

// put leaves and gives the worker back; what it counted becomes the pool's.
func (p *pool) put(w *worker) {
	w.announce()
	w.memory.reply.Release()
	w.spare.releaseOutgrown()
	w.repl.needs.exactFor, w.cx.Backlog = nil, nil
	w.lease.needed = false // set by routing a blocked client, whose reply this worker does not send
	w.x.Leave()
	p.mu.Lock()
	w.meter.addTo(p.counted)
	p.published.store(&p.counted.WorkerStats, &p.counted.Keys)
	w.meter.reset()
	p.s.obs.latency.MoveToPool(&w.meter.times)
	p.free = append(p.free, w)
	p.mu.Unlock()
}

// close unregisters the workers. Nobody uses one any more.
func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.all {
		w.x.Close()
	}
	p.all, p.free = nil, nil
}

// offload runs the command on a pooled worker; c belongs to that until the
// loop gets the reply.
func (w *worker) offload(c *conn, args [][]byte) { w.offloadCopy(c, copyArgs(args), nil) }

// offloadLong is offload for a command that was routed to an event loop. Like any command there, it must keep no
// reference to its arguments.
func (w *worker) offloadLong(c *conn, args [][]byte) {
	block, own := bufpool.Get(lengthOf(args)), [][]byte(nil)
	if len(args) > keptArgs {
		own = longArgs.Spare(nil, len(args))
	}
	own = appendArgs(slices.Grow(own, len(args)), block, args)
	w.offloadCopy(c, own, func() {
		bufpool.Put(block)
		if len(own) > keptArgs {
			longArgs.Put(own)
		}
	})
}

// offloadCopy offloads a command with its own arguments, and calls release, if not nil, when it has run.
func (w *worker) offloadCopy(c *conn, own [][]byte, release func()) {
	w.meter.stats.Offloaded++
	c.lastCmd, _ = w.s.env.Table.Resolve(own)
	c.frozen = c.viewRunning(w.s, own)
	c.park(parkOffload)
	w.s.tasks.Go(func() {
		activity.Command(func() { w.s.pool.run(c, own) })
		if release != nil {
			release()
		}
	})
}

// replyLater gives the bound command, which has run and holds no lock, an integer reply that takes a wait.
func (w *worker) replyLater(c *conn, wait func() int64) {
	if w.l == nil {
		var reply int64
		w.callOutside(c, func() { reply = wait() })
		w.w.Int(reply)
		return
	}
	p := w.s.pool
	c.frozen = c.viewRunning(w.s, w.cx.Args)
	c.park(parkOffload)
	w.s.tasks.Go(func() {
		reply := wait()
		activity.Command(func() {
			w := p.getFor(c)
			w.w.Int(reply)
			c.owner.post(p.complete(w, c, nil, finished, nil))
		})
	})
}

// getFor borrows a worker for the offloaded command of a connection. complete gives it back.
func (p *pool) getFor(c *conn) *worker {
	w := p.get()
	w.w.Buf, w.w.Proto, w.mark = nil, c.Proto, 0
	w.current = c
	w.repl.needs.exactFor, w.repl.needs.offset = c, commit.Unknown
	return w
}

// executeLarge is execute for a tenant's request of n bytes, at least largeRequest. On an event loop, the command keeps
// its goroutine and its query buffer, and the call does not return. logRequest may be nil.
func (w *worker) executeLarge(c *conn, args [][]byte, n int, logRequest func()) verdict {
	s, spec := w.s, w.s.lookUp(args)
	if !admitsRequest(c.scope.quota.Tenant(), spec, int64(n+len(args)*proxy.ArgumentBytes/2), c.Has(core.ClientMulti)) {
		w.reject(c, spec, tenant.ErrMemory.Error())
		return finished
	}
	if spec != nil && spec.ArityOK(len(args)) && n/len(args) >= isolation.LargeElement/8 {
		w.cx.C = &c.Client
		bind(&w.cx, spec, args, c.nextDB())
		isolation.NoteLargeElement(&w.cx, c.scope.quota.Tenant())
	}
	if w.l == nil || s.pause.Until.Load() > w.unixMillis() { // a paused command waits on its loop, and ends with its client
		return w.execute(c, args)
	}
	if logRequest != nil {
		logRequest()
	}
	c.lastCmd = spec
	var copies tenant.Charge
	copies.Set(c.scope.quota.Tenant(), int64(n))
	w.l.handOff(c, args)
	buf := w.handOff.argsBuf
	w.handOff, w.current, w.args, w.w.Buf = handOffState{}, nil, nil, nil
	s.pool.put(w)
	s.pool.run(c, args)
	copies.Release()
	s.ks.Pool().FreeBuffer(&buf)
	s.tasks.Done()
	runtime.Goexit()
	return finished
}

// run executes one offloaded command and sends its owner the reply.
func (p *pool) run(c *conn, args [][]byte) {
	limit := p.long
	spec, _ := p.s.env.Table.Resolve(args)
	switch own := c.scope.quota.Places(); {
	case fanout.IsRequest(args):
		limit = p.requests
	case own != nil && spec != nil && spec.Cats&core.CatScripting != 0: // a tenant's FUNCTION LOAD runs its code
		limit = own
	case spec != nil && !spec.QueriesDB && (spec.Blocks || spec.Lock == core.LockGate): // the latter changes shared libraries
		limit = cmp.Or(c.scope.quota.WaitingPlaces(), p.waiting)
	case own != nil:
		limit = own
	case spec != nil && spec.QueriesDB:
		limit = p.queries
	}
	limit <- struct{}{}
	if limit == p.requests || spec != nil && spec.QueriesDB {
		growStack(0)
	}
	w := p.getFor(c)
	answer := p.complete(w, c, args, w.execute(c, args), limit)
	<-limit
	c.owner.post(answer)
}

// growStack grows a new goroutine's stack to 16 KiB while it has few frames to copy. A search would
// otherwise double it several times, deep in its calls. The index keeps the frame from being optimized away.
//
//go:noinline
func growStack(index int) byte {
	var frame [10 << 10]byte
	return frame[index]
}

// finishHandOff ends a command during which the loop moved to another goroutine. It does
// not return, because its callers are that loop's old stack.
func (w *worker) finishHandOff(c *conn, args [][]byte, v verdict) {
	s := w.s
	w.w.Buf, w.mark, w.handOff.done = w.w.Buf[w.mark:], 0, false
	buf := w.handOff.argsBuf
	w.handOff.argsBuf = arena.Buffer{}
	c.owner.post(s.pool.complete(w, c, args, v, nil))
	s.ks.Pool().FreeBuffer(&buf)
	s.tasks.Done()
	runtime.Goexit()
}

// complete ends an offloaded command whose first attempt gave v. It gives the worker back
// and returns the message for the connection's owner. The command has a place in limit,
// unless that is nil, and gives it up during a pause, which another command may have to end.
func (p *pool) complete(w *worker, c *conn, args [][]byte, v verdict, limit chan struct{}) message {
	for ; v == setAside; v = w.execute(c, args) { // clients are paused
		w.w.Buf = nil
		w.lease.needed = false // the command has not run, so a redirection after a failover may reach its client
		w.x.Leave()
		if limit != nil {
			<-limit
		}
		w.awaitUnpaused()
		if limit != nil {
			limit <- struct{}{}
		}
		w.x.Enter()
		w.tick()                                                          // waiting is not the command's time
		if p.s.ending() || c.killed.Load() || c.proxy.pipe.clientLeft() { // it may have sent newer commands on another connection
			c.Flags |= core.ClientCloseAfterReply
			break
		}
	}
	w.current = nil
	late := w.outlived()
	answer := message{kind: messageBlocked, c: c, wait: w.blocked.waits}
	if w.blocked.waits == nil {
		w.afterReply(c, 0)
		w.ownPushes()
		answer = message{kind: messageReplies, c: c, data: w.w.Buf}
		answer.needs = knownOffset{w.repl.needs.offset, w.repl.needs.exactFor == c}
		if late {
			c.Flags |= core.ClientCloseAfterReply
			answer.data = nil
		}
	} // else c is whoever's ends the wait
	w.w.Buf, w.blocked.waits = nil, nil
	backlog := w.cx.Backlog
	p.put(w)
	if backlog != nil {
		awaitBacklog(backlog, limit)
	}
	return answer
}

// copyArgs copies arguments into one block of their own.
func copyArgs(args [][]byte) [][]byte {
	return appendArgs(make([][]byte, 0, len(args)), make([]byte, 0, lengthOf(args)), args)
}

// appendArgs appends copies of arguments to own. block has room for their bytes.
func appendArgs(own [][]byte, block []byte, args [][]byte) [][]byte {
	for _, a := range args {
		at := len(block)
		block = append(block, a...)
		own = append(own, block[at:len(block):len(block)])
	}
	return own
}

// callOutside runs a handler that may wait. It leaves the keyspace and unlocks the connection,
// so that it delays neither the global lock nor commands such as CLIENT LIST. A connection with its
// own goroutines counts as offloaded meanwhile.
func (w *worker) callOutside(c *conn, call func()) {
	w.x.Leave()
	if k, ok := c.tr.(*stream); ok {
		c.frozen = c.viewRunning(w.s, w.cx.Args)
		c.park(parkOffload)
		w.weigh(c)
		k.mu.Unlock()
		call()
		k.mu.Lock() // lock before entering the keyspace, as in stream.drive
		w.x.Enter()
		c.frozen = nil
		c.unpark()
		w.takeLater(c)
	} else {
		call()
		w.x.Enter()
	}
	w.serveUnlocked(c)
}

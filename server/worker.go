package server

import (
	"math/rand/v2"
	"time"

	"clusternode/arena"
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/script/locks"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
	"clusternode/tracking"
)

// worker holds the state needed to execute commands. Only the goroutine that has entered its executor
// may use it. Each event loop owns one, and other goroutines borrow one from the pool.
type worker struct {
	s  *Server
	x  *keyspace.Executor
	l  *loop // the loop that owns it; nil for a pooled worker
	w  resp.Writer
	cx core.Ctx

	checker  acl.Checker
	meter    meter
	prefixes prefixChanges

	execSetsReplyMode bool // the running transaction contains CLIENT REPLY, so its reply may still be sent

	current   *conn // the client whose commands it is running
	outbox    outbox
	blocked   blockedWork
	mark      int // where the reply of the current command begins in w.Buf
	repl      workerReplication
	routed    *slots.Table // the table that routed the last command
	publisher publisher    // has the messages that wait for its effects

	sentDirectly int // bytes that SendBulk has taken; only differences are used
	spare        spares

	args   [][]byte // scratch space of the parser
	batch  batch    // scratch space of process
	pubsub workerPubsub
	slots  []slots.Slot // the slots to lock, in ascending order
	last   int64        // when the last command ended, in ns since the start
	inGate bool         // it holds the global lock
	lease  workerLease
	memory workerMemory
	locker keyspace.Locker // only in a pooled worker, which may sleep on a slot lock

	handOff handOffState
	scripts workerScripts
}

// prefixChanges collects changed keys for the clients that track prefixes (wire_invalidation.go).
type prefixChanges struct {
	changes tracking.Changes
	sending bool // a call of sendChanges is scheduled
}

// blockedWork is a worker's state for blocking commands (blocked.go, blocked_serve.go).
type blockedWork struct {
	outer    underWay       // the storage for under
	under    *underWay      // while a blocked command is retried, the command that made its key ready
	waits    *blocking      // set when the command of a pooled worker has blocked
	deferred []deferredWait // blocked clients to serve after the locks are released
}

// retrying reports whether the worker is running the command of a blocked client.
func (b *blockedWork) retrying() bool { return b.under != nil }

// workerReplication is a worker's state for the replication stream (propagate.go, apply.go).
type workerReplication struct {
	wakes   bool     // forwardStream has work to do
	applier *applier // nil unless it is running commands from the primary or the AOF
	// asksFrom is nonzero if replicas must be asked for acknowledgements. A request
	// at this stream offset or a later one is sufficient.
	asksFrom int64
	needs    commitNeeds // what its replies wait for with synchronous replication
}

// spares are buffers that a worker keeps for reuse.
type spares struct {
	chunks       sendq.Spares   // from clients that have read all their output
	queueBuffers []*queueBuffer // from finished transactions
	outgrown     [][]byte       // reply buffers to which the running command may still refer
}

// workerPubsub is a worker's state for pub/sub (subscriber.go, backpressure.go, wire_hub.go).
type workerPubsub struct {
	interested   bool // the other nodes know what the current command will subscribe to
	writing      bool // a write command is running whose effects are wanted
	backpressure bool // the command has published faster than subscribers receive
	onlyRemote   bool // the last PUBLISH was a proxy client's, and only other nodes can have delivered it
}

// workerLease is a worker's copy of the node's lease (cluster_failover.go).
type workerLease struct {
	until  int64 // the node may serve its slots until this time; see fence
	fenced bool  // the node has no lease for the current command
	needed bool  // the buffered replies are valid only while the lease holds
}

// workerMemory is a worker's state for maxmemory (evict.go).
type workerMemory struct {
	roomUntil, roomLimit int64        // see hasRoom
	oom                  bool         // maxmemory was exceeded when the command began
	evictor              *evictors    // nil until first needed
	tenant               slots.Tenant // of the command, if tenantLimit is set
	tenantLimit          int64
	reply                tenant.Charge // of a large reply, until its connection has it
	compressingUnit      compressingUnit
}

// hasRoom reports whether there is no limit, or a recent makeRoom has made another check unnecessary.
func (m *workerMemory) hasRoom(limit, now int64) bool {
	return limit <= 0 || m.roomLimit == limit && now < m.roomUntil
}

// handOffState lets a loop move away from a long script; see loop.handOff.
type handOffState struct {
	unparsed []byte       // the client's input after the current command
	argsBuf  arena.Buffer // holds the command's arguments after the move
	done     bool         // the loop has moved during this command
}

// workerScripts is a worker's state for Lua scripts (script_*.go).
type workerScripts struct {
	prefetched int  // script commands ahead in the pipeline; see prefetchScripts
	held       bool // the last command that it paused waits with parkScriptHold
	unit       scriptUnit
	run        scriptRun
	locks      locks.Set // held by unit
	time       time.Time // see FrozenTime; zero until the script or transaction asks
}

func (s *Server) newWorker(name string, l *loop) *worker {
	w := &worker{s: s, x: s.ks.NewExecutor(name), l: l, meter: newMeter(s.env.Table)}
	w.cx = core.Ctx{
		W: &w.w, Env: &s.env, KS: s.ks, Stats: &w.meter.keys,
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	}
	w.cx.Owner, w.w.Limit = w, w
	w.publisher.Worker = hubWorker{w}
	w.x.AfterWait = func() { w.tick() } // the wait does not count toward the next command's duration
	if l == nil {
		w.locker = w.x.SlotLocker()
	}
	return w
}

// tick reads the clock. One reading serves as the end of a command and the start of the next.
func (w *worker) tick() int64 {
	w.last = w.s.sinceStart()
	return w.last
}

// unixMillis returns the wall-clock time of the last tick.
func (w *worker) unixMillis() int64 {
	return w.s.clock.UnixMillis(w.last)
}

// FrozenTime is the reply of TIME in a script or transaction. As in Redis, it does not advance there.
func (w *worker) FrozenTime() time.Time {
	if w.scripts.time.IsZero() {
		w.scripts.time = time.Now()
	}
	return w.scripts.time
}

// enterExec marks a client as running a transaction or a script, which may be part of a transaction.
func (w *worker) enterExec(c *core.Client) {
	if !c.Has(core.ClientInExec) {
		w.scripts.time = time.Time{}
	}
	c.Flags |= core.ClientInExec
}

// countError counts an error reply. If the command came from the primary or the AOF, it also reports the failure.
func (w *worker) countError(text string) {
	if a := w.repl.applier; a != nil && w.current == &a.k.conn && !w.scripts.run.running() {
		a.failed(text)
	}
	w.meter.stats.CountError(errorCode(text))
}

// countRejection counts the error for a command that did not run. spec is nil if the command is unknown.
func (w *worker) countRejection(spec *core.Spec, text string) {
	if spec != nil {
		w.meter.statsOf(spec).Rejected++
	}
	w.countError(text)
}

// stopped reports whether the worker holds the global lock. w may be nil.
func (w *worker) stopped() bool { return w != nil && w.inGate }

// exclusive runs f under the global lock, which the worker may already hold.
func (w *worker) exclusive(f func()) {
	if w.inGate {
		f()
		return
	}
	w.x.Exclusive(func() {
		w.underGate(f)
		w.appendEffects()
	})
}

// underGate runs f. The worker has just taken the global lock.
func (w *worker) underGate(f func()) {
	w.inGate = true
	w.tick() // the wait for the lock does not count toward the command's duration
	defer func() { w.inGate = false }()
	f()
}

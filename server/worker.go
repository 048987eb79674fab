package server

import (
	"math/rand/v2"
	"strings"

	"clusternode/arena"
	"clusternode/command"
	"clusternode/internal/acl"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/observe/latency"
	"clusternode/internal/script/locks"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/metrics"
	"clusternode/resp"
	"clusternode/slots"
	"clusternode/tracking"
)

// worker runs commands. See the package comment for who owns it.
type worker struct {
	s  *Server
	x  *keyspace.Executor
	l  *loop // the loop that owns it, nil for a pooled one
	w  resp.Writer
	cx command.Ctx

	checker acl.Checker

	keyStats command.Stats
	stats    workerStats
	thread   osproc.ThreadTime // of its loop, when somebody asked last
	recent   metrics.RecentPeaks
	perCmd   []cmdStats // by Spec.ID
	times    latency.Histograms

	changes tracking.Changes // for clients that hear about prefixes, see tracking.go
	sending bool             // sendChanges will be called

	execSetsReplyMode bool // the running transaction contains CLIENT REPLY, so its reply may still be sent

	current      *conn                  // whose commands it runs
	own          []byte                 // messages for that client, behind the reply under way
	ownLast      []byte                 // invalidations for it, behind those
	pushing      int                    // bytes that it has pushed since they were last passed on
	excess       outlimit.Excess[*conn] // of those
	pendingWakes []connOwner            // whose mailboxes have messages that nobody was woken for
	outer        underWay
	under        *underWay // the command that made ready what it tries again now
	mark         int       // where the reply of the command under way begins in w.Buf
	waits        *blocking // of a pooled worker: its command waits for keys now
	applies      bool      // it runs what comes from the node's primary
	primary      *applier  // whose commands it runs then
	wakes        bool      // forwardStream has work to do
	// asksFrom: replicas have to be asked for acknowledgements, unless they were
	// asked at that offset of the stream or behind. 0: they need not.
	asksFrom int64
	routed   *slots.Table // by which the last command was
	// deferred are waiting clients to serve once the locks were given back.
	deferred []deferredWait

	needs     commitNeeds // what its replies wait for with synchronous replication
	postponed postponed   // messages that wait for its effects

	sentDirectly int // bytes that SendBulk has taken; only differences are used

	chunks [][][]byte // of clients that have read all, for what the next get

	queueBuffers []*queueBuffer // for the next transactions

	args  [][]byte // scratch of the parser
	batch batch    // scratch of process
	// interested: other nodes know what the command under way will listen to.
	interested bool
	// toldBus: something was published to other nodes since flushBus.
	toldBus bool
	// crowding: the command published more than subscribers take.
	crowding   bool
	slots      []slots.Slot // scratch: the slots to lock, ascending
	last       int64        // clock reading that ended the last command, ns since s.start
	inGate     bool         // the world is stopped for this worker
	leased     int64        // until then the node may serve its slots: see fence
	fenced     bool         // it may not, for the command under way
	needsLease bool         // w.Buf has replies that it could give only as long as that
	// Until then there is room under that limit: see makeRoom.
	roomUntil, roomLimit int64
	oom                  bool              // maxmemory was exceeded when the command began
	evictor              *keyspace.Evictor // nil until first needed
	locker               keyspace.Locker   // of a pooled worker, which may sleep for a slot

	prefetched int // script commands ahead in the pipeline; see prefetchScripts

	// Moving a loop away from a long script; see loop.handOff.
	unparsed   []byte            // the client's input behind the command under way
	argsBuf    arena.Buffer      // holds the arguments of a command after the move
	handedOff  bool              // the loop has moved during that command
	threadBase osproc.ThreadTime // the loop's CPU time minus that of its current thread

	unit   scriptUnit
	script scriptRun
	locks  locks.Set // of unit
}

// workerStats are counters of one worker.
type workerStats struct {
	commands     int64
	imported     int64 // commands from the source of a slot migration
	netIn        int64 // bytes read from clients
	netOut       int64 // bytes queued to clients
	reads        int64 // pieces of input that came
	writes       int64 // attempts to send
	errors       map[string]int64
	errorsTotal  int64
	parked       int64 // commands set aside because their slot was locked
	offloaded    int64 // commands that ran away from their loop
	evicted      int64 // keys
	cycles       int64 // rounds of a loop
	cycleNanos   int64 // what they took, without the waits between them
	commandNanos int64 // the sum of nanos over perCmd
	errorsOver   bool  // there were more prefixes than maxErrorPrefixes
}

// cmdStats is one line of INFO commandstats.
type cmdStats struct {
	calls, nanos     int64
	rejected, failed int64
}

// maxErrorPrefixes bounds errorstats: nobody may grow it without limit by
// making up error names.
const maxErrorPrefixes = 128

// maxErrorCode is the longest first word that errorstats lists. Other errors count as ERR, as in Redis.
const maxErrorCode = 30

func (s *Server) newWorker(name string, l *loop) *worker {
	w := &worker{s: s, x: s.ks.NewExecutor(name), l: l}
	w.perCmd = make([]cmdStats, s.env.Table.Len())
	w.times = latency.NewHistograms(s.env.Table)
	w.stats.errors = make(map[string]int64)
	w.cx = command.Ctx{
		W: &w.w, Env: &s.env, KS: s.ks, Stats: &w.keyStats,
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	}
	w.cx.Owner, w.w.Limit = w, w
	w.x.AfterWait = func() { w.tick() } // waiting is not the next command's time
	if l == nil {
		w.locker = w.x.SlotLocker()
	}
	return w
}

// tick reads the clock: the end of one command is the start of the next.
func (w *worker) tick() int64 {
	w.last = w.s.sinceStart()
	return w.last
}

// unixMillis is the wall clock at the last tick.
func (w *worker) unixMillis() int64 {
	return w.s.clock.UnixMillis(w.last)
}

// countError adds an error reply to errorstats by its first word.
func (w *worker) countError(text string) {
	if w.applies && w.current == &w.primary.k.conn && !w.script.running() {
		w.primary.failed(text)
	}
	w.stats.errorsTotal++
	prefix := "ERR"
	if i := strings.IndexByte(text[:min(len(text), maxErrorCode+1)], ' '); i >= 0 {
		prefix = strings.Clone(text[:i]) // the map must not keep the whole text
	}
	if _, known := w.stats.errors[prefix]; !known && len(w.stats.errors) >= maxErrorPrefixes {
		w.stats.errorsOver = true
		return
	}
	w.stats.errors[prefix]++
}

// stopped reports whether the world is stopped for this worker; there may be
// none.
func (w *worker) stopped() bool { return w != nil && w.inGate }

// exclusive runs f with the world stopped.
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

// underGate runs f when the worker has just stopped the world.
func (w *worker) underGate(f func()) {
	w.inGate = true
	w.tick() // the way into the gate is not the command's time
	defer func() { w.inGate = false }()
	f()
}

// lock takes the locks of w.slots. A loop never sleeps for one: it reports
// false, and the waiter resumes the connection. A pooled worker leaves the
// keyspace while it waits.
func (w *worker) lock(c *conn) bool {
	ks := w.s.ks
	if w.l != nil {
		switch len(w.slots) {
		case 0:
			return true
		case 1:
			return ks.LockOrWait(w.slots[0], &c.waiter)
		}
		return ks.LockManyOrWait(w.slots, &c.waiter)
	}
	w.x.LockSlots(w.slots)
	return true
}

// unlock gives back what lock took.
func (w *worker) unlock() {
	w.appendEffects()
	switch len(w.slots) {
	case 0:
	case 1:
		w.s.ks.Unlock(w.slots[0])
	default:
		w.s.ks.UnlockMany(w.slots)
	}
}

package appendonly

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/observe/activity"
	"clusternode/internal/observe/latency"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/replication/replstate"
)

// AOF is a node's append-only file. Call Init before any other method.
type AOF struct {
	// Constant after Init.
	cfg        *config.Config
	log        *redislog.Logger
	fs         vfs.FS
	repl       *replstate.State
	snaps      *snapshot.Service
	latency    *latency.Tracker
	host       Host
	archive    Archive
	awaited    *atomic.Bool
	flushSleep *atomic.Int64
	tasks      *sync.WaitGroup
	stopping   <-chan struct{}
	start      time.Time
	node       *AOF       // the node's AOF if this is the default log, and otherwise this one
	boot       *bootProof // nil in a write log that does not stand in

	// standIn is the default log, while that runs. It is nil in a write log.
	standIn atomic.Pointer[AOF]

	// synced is the offset of the stream up to which the disk has everything, -1 if that
	// is not known.
	synced   atomic.Int64
	lastCopy atomic.Bool // see SetLastCopy
	// strict: replies wait for the disk.
	strict atomic.Bool
	// syncing: a background fsync has started and its result is not collected yet.
	syncing atomic.Bool
	// A write can run beside a background fsync, so DiskWait times them separately.
	writeWatch, syncWatch vfs.Stopwatch

	aofBarrier
	proof aofProof

	mu       sync.Mutex
	writer   *Writer     // guarded by mu; nil: the file is off
	rewrites rewrites    // guarded by mu
	places   []aof.Place // guarded by mu: where other histories begin, for the writer
	locksMu  sync.Mutex  // held during I/O, unlike mu, which INFO takes on an event loop
	locks    []aofLock   // guarded by locksMu

	failing atomic.Bool  // the last write or sync failed
	size    atomic.Int64 // bytes of all files
	base    atomic.Int64 // the same after the last rewrite, or at the start
	delayed atomic.Int64 // syncs that took longer than a second
	// hollow: a replica has given its data up and has not got the new yet. There must be
	// no base of that: the files have the old data until the new is there.
	hollow atomic.Bool
	// outdated: the files had the node's data, and need a new base to have it again.
	outdated atomic.Bool
	// receiving: that base may come from the primary, see received.go.
	receiving atomic.Bool
	// wanted is the offset of the last RequestSync.
	wanted atomic.Int64
	// starting: the dataset is being loaded, and a change of appendonly waits for EndLoad.
	starting atomic.Bool

	// switching is held while the writer is started, stopped or replaced. It is taken before mu.
	switching sync.Mutex

	throttle struct {
		sync.Mutex
		behind bool // the writer lags too far
		waits  bool // writes wait for the disk
	}

	settings aofSettings
}

// OnDisk is synced for somebody else: -1 also in the moment in which another history has begun and the writer has not seen it yet.
func (a *AOF) OnDisk() int64 {
	w := a.Current()
	if w == nil {
		return a.synced.Load()
	}
	c := w.cursor.Load()
	offset := a.synced.Load()
	if c == nil || c.Lost() || c != w.cursor.Load() {
		return -1
	}
	return offset
}

// aofSettings are the directives about it.
type aofSettings struct {
	sync        config.Var // appendfsync, a syncPolicy
	quiet       config.Var // no-appendfsync-on-rewrite
	percentage  config.Var // auto-aof-rewrite-percentage
	least       config.Var // auto-aof-rewrite-min-size
	preamble    config.Var // aof-use-rdb-preamble
	stamps      config.Var // aof-timestamp-enabled
	gradual     config.Var // aof-rewrite-incremental-fsync
	keepHistory config.Var // aof-disable-auto-gc
	truncated   config.Var // aof-load-truncated
	corruptTail config.Var // aof-load-corrupt-tail-max-size
}

// Init connects the append-only file with its directives. It is off until a load or CONFIG SET starts it.
func (a *AOF) Init(o Options) {
	c := o.Config
	a.cfg, a.log, a.fs, a.repl, a.snaps, a.host = c, o.Log, o.FS, o.Repl, o.Snapshots, o.Host
	a.awaited, a.flushSleep, a.tasks, a.stopping = o.Awaited, o.FlushSleep, o.Tasks, o.Stopping
	a.latency, a.archive, a.start = o.Latency, o.Archive, time.Now()
	a.proof.promised, a.proof.ackDue = o.Promised, make(chan struct{}, 1)
	a.clearing = o.Clearing
	a.node, a.boot = a, newBootProof(a, o)
	a.synced.Store(-1)
	a.cleared.Store(NoBarrier)
	a.rewrites.last = -1
	a.settings = aofSettings{
		sync: c.Var("appendfsync"), quiet: c.Var("no-appendfsync-on-rewrite"),
		percentage: c.Var("auto-aof-rewrite-percentage"), least: c.Var("auto-aof-rewrite-min-size"),
		preamble: c.Var("aof-use-rdb-preamble"), stamps: c.Var("aof-timestamp-enabled"),
		gradual: c.Var("aof-rewrite-incremental-fsync"), keepHistory: c.Var("aof-disable-auto-gc"), truncated: c.Var("aof-load-truncated"),
		corruptTail: c.Var("aof-load-corrupt-tail-max-size"),
	}
	c.Hook("appendonly", a.applyAppendOnly)
	c.Hook("aof-disable-auto-gc", func() error {
		if w := a.Current(); w != nil && !a.starting.Load() {
			w.do(func() { a.sweepAOF(w.l); w.count() })
		}
		return nil
	})
	c.Hook("appendfsync", a.applyPolicy)
}

// applyPolicy puts a change of appendfsync into effect.
func (a *AOF) applyPolicy() (err error) {
	if w := a.Current(); w != nil {
		w.do(func() {
			if a.configuredPolicy() != syncAlways {
				err = w.withdrawProof()
			}
			w.judge()
		})
	}
	return err
}

// standInFor makes a, which has no writer yet, do the work of the node's AOF in the reply barrier and in
// acknowledgements.
func (a *AOF) standInFor(node *AOF) {
	a.settings.sync, a.settings.quiet = node.settings.sync, node.settings.quiet
	a.node, a.boot, a.proof.ackDue = node, node.boot, node.proof.ackDue
	node.standIn.Store(a)
}

// sinceStart is the monotonic time, in ns since Init.
func (a *AOF) sinceStart() int64 { return int64(time.Since(a.start)) }

// Synced is the stream offset up to which everything is fsynced, -1 if that is not known.
func (a *AOF) Synced() int64 { return a.synced.Load() }

// SetHollow is called under the gate, with true when a replica flushes its data for a full resynchronization,
// and with false when it has data again. No rewrite starts in between.
func (a *AOF) SetHollow(hollow bool) { a.hollow.Store(hollow) }

// Current is the writer, nil while the file is off.
func (a *AOF) Current() *Writer {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.writer
}

// Lag is how many bytes of the stream the file has not got yet.
func (a *AOF) Lag() int64 {
	if w := a.Current(); w != nil {
		if c := w.cursor.Load(); c != nil {
			return c.Lag()
		}
	}
	return 0
}

// Rename lets the file know that what follows in the stream belongs to another history.
// The world is stopped, or nothing changes the stream.
func (a *AOF) Rename(id string, offset int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.writer != nil {
		// Nothing came under the last name if its place is the same, and later ones are of a stream that was reset, whose
		// numbers come again.
		a.places = slices.DeleteFunc(a.places, func(p aof.Place) bool { return p.Offset >= offset })
		a.places = append(a.places, aof.Place{ID: id, Offset: offset})
	}
}

// placeFrom returns the first of the places that are not behind an offset, and removes
// those before it.
func (a *AOF) placeFrom(offset int64) (p aof.Place, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.places) > 0 && a.places[0].Offset < offset {
		a.places = a.places[1:]
	}
	if len(a.places) == 0 {
		return p, false
	}
	return a.places[0], true
}

// aofBehind is how much of the stream may wait for the disk before writes do: what waits
// is in memory.
const aofBehind = 256 << 20

// Throttle calls pause when clients that write must begin or cease to wait for the disk. They wait while the file is too
// far behind, and while a primary with appendfsync always has no base. Call it periodically, and after a promotion.
func (a *AOF) Throttle(pause func(on bool)) {
	t := &a.throttle
	t.Lock()
	defer t.Unlock()
	lag := a.Lag()
	t.behind = lag > aofBehind || t.behind && lag >= aofBehind/2
	unbased := a.outdated.Load() && !a.repl.Replica.Load() && a.configuredPolicy() == syncAlways
	if waits := (t.behind || unbased) && !a.failing.Load(); waits != t.waits { // if it is failing, writes are refused
		if t.waits = waits; waits && unbased {
			a.log.Warning("Writes wait until the AOF has been rewritten, because appendfsync is always")
		}
		pause(waits)
	}
}

// openAOF opens and locks the node's files in the AOF directory.
func (a *AOF) openAOF() (*aof.Log, error) {
	dir, name := a.aofDir(), a.cfg.String("appendfilename")
	if err := a.lockDir(dir, name); err != nil {
		return nil, errtext.Phrase("Can't use the append only dir %s: %v", dir, config.Reason(err))
	}
	log, err := aof.Open(a.fs, dir, name)
	if err != nil {
		for _, line := range aof.RedisLog(err) {
			a.log.Warning("%s", line)
		}
		return nil, damage.Of(err).Mark(errtext.Phrase("Can't open the append only file in %s: %v", dir, err))
	}
	log.Report = func(message string) { a.log.Warning("%s", message) }
	if len(log.Strays) > 0 {
		a.log.Warning("The AOF directory %s has no manifest, so these files are ignored and left unchanged: %s", a.cfg.String("appenddirname"), strings.Join(log.Strays, " "))
	}
	if log.Upgraded {
		a.log.Notice("Successfully migrated an old-style AOF file (%s) into the AOF directory (%s).", name, a.cfg.String("appenddirname"))
	}
	return log, nil
}

// applyAppendOnly starts or stops the AOF as appendonly says. During a load it does nothing: a base
// written then would lack the data.
func (a *AOF) applyAppendOnly() error {
	a.switching.Lock()
	defer a.switching.Unlock()
	switch {
	case a.starting.Load():
		return nil
	case !a.cfg.Bool("appendonly"):
		return a.switchOff()
	}
	return activity.FileErr(a.startAOF)
}

// startAOF switches the file on while the node serves: it begins with a base, as a
// rewrite does. Until that is there the files of before are what would be loaded.
func (a *AOF) startAOF() error {
	if a.Current() != nil {
		return nil
	}
	a.giveUpRewrite() // one that began with the AOF off cannot become its base
	log, err := a.openAOF()
	if err != nil {
		a.log.Warning("%v", err)
		return errtext.Wording("Unable to turn on AOF. Check server logs.")
	}
	a.switchOn(log)
	return nil
}

// switchOn runs a writer that begins with a new base.
func (a *AOF) switchOn(log *aof.Log) {
	w := a.newAOFWriter(log, nil)
	w.switchedOn.Store(true)
	a.runAOF(w)
}

// runAOF makes the writer the node's, and lets it run.
func (a *AOF) runAOF(w *Writer) {
	a.mu.Lock()
	a.writer = w
	a.mu.Unlock()
	a.unlockExcept(w.l.Dir())
	go activity.File(w.run)
}

// BeginLoad postpones changes of appendonly until EndLoad. Call it before the dataset is loaded at the start.
func (a *AOF) BeginLoad() { a.starting.Store(true) }

// EndLoad ends the time in which appendonly could be changed without effect.
func (a *AOF) EndLoad() {
	a.starting.Store(false)
	if a.applyAppendOnly() != nil {
		a.log.Warning("Unable to turn on AOF after loading. appendonly has been set to no.")
		_ = a.cfg.Set([]config.Pair{{Name: "appendonly", Value: "no"}}, true) // turning it off cannot fail
	}
}

// stopAOF ends the writer. What was written until now stays, and so does the proof.
func (a *AOF) stopAOF() {
	w := a.Current()
	if w == nil {
		return
	}
	a.giveUpRewrite()
	a.host.Disabled()
	defer a.host.Disabled() // those that began meanwhile
	w.stop()
	a.mu.Lock()
	a.writer = nil
	a.mu.Unlock()
}

// Close ends the file with the node: nothing is appended to the stream any more.
func (a *AOF) Close() {
	a.switching.Lock()
	defer a.switching.Unlock()
	a.stopAOF()
	a.unlockExcept("")
}

package server

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/errtext"
)

// The append-only file. Its writer (aof_writer.go) is one more reader of the
// replication stream: what replicas get is what the file gets. Replies wait until the
// file has the writes that came before them (aof_barrier.go).

// appendOnly is the node's append-only file.
type appendOnly struct {
	// synced is the offset of the stream up to which the disk has everything, -1 if that
	// is not known.
	synced atomic.Int64
	// strict: replies wait for the disk.
	strict atomic.Bool
	// syncing: a background fsync has started and its result is not collected yet.
	syncing atomic.Bool

	aofBarrier

	mu       sync.Mutex
	writer   *aofWriter  // guarded by mu; nil: the file is off
	rewrites rewrites    // guarded by mu
	places   []aof.Place // guarded by mu: where other histories begin, for the writer
	locks    []aofLock   // guarded by mu

	failing atomic.Bool            // the last write or sync failed
	size    atomic.Int64           // bytes of all files
	refusal atomic.Pointer[string] // of writes while denyAppend is set
	base    atomic.Int64           // the same after the last rewrite, or at the start
	delayed atomic.Int64           // syncs that took longer than a second
	// hollow: a replica has given its data up and has not got the new yet. There must be
	// no base of that: the files have the old data until the new is there.
	hollow atomic.Bool
	// starting: the dataset is being loaded, and a change of appendonly waits for startedAOF.
	starting atomic.Bool
	// replays: the file is loaded, and a later command may make a key live on.
	replays atomic.Bool

	// switching is held while the writer is started, stopped or replaced. It is taken before mu.
	switching sync.Mutex

	behind bool // cron's: writes wait for the disk

	settings aofSettings
}

// onDisk is synced for somebody else: -1 also in the moment in which another history has begun and the writer has not seen it yet.
func (a *appendOnly) onDisk() int64 {
	w := a.current()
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
}

// bindAOF connects the append-only file with its directives.
func (s *Server) bindAOF(c *config.Config) {
	a := &s.aof
	a.synced.Store(-1)
	a.cleared.Store(noBarrier)
	a.rewrites.last = -1
	a.settings = aofSettings{
		sync: c.Var("appendfsync"), quiet: c.Var("no-appendfsync-on-rewrite"),
		percentage: c.Var("auto-aof-rewrite-percentage"), least: c.Var("auto-aof-rewrite-min-size"),
		preamble: c.Var("aof-use-rdb-preamble"), stamps: c.Var("aof-timestamp-enabled"),
		gradual: c.Var("aof-rewrite-incremental-fsync"), keepHistory: c.Var("aof-disable-auto-gc"), truncated: c.Var("aof-load-truncated"),
	}
	c.Hook("appendonly", s.applyAppendOnly)
	c.Hook("aof-disable-auto-gc", func() error {
		if w := a.current(); w != nil && !a.starting.Load() {
			w.do(func() { s.sweepAOF(w.l); w.count() })
		}
		return nil
	})
	c.Hook("appendfsync", func() error {
		if w := a.current(); w != nil {
			w.do(w.judge)
		}
		return nil
	})
}

// current is the writer, nil while the file is off.
func (a *appendOnly) current() *aofWriter {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.writer
}

// lag is how many bytes of the stream the file has not got yet.
func (a *appendOnly) lag() int64 {
	if w := a.current(); w != nil {
		if c := w.cursor.Load(); c != nil {
			return c.Lag()
		}
	}
	return 0
}

// rename lets the file know that what follows in the stream belongs to another history.
// The world is stopped, or nothing changes the stream.
func (a *appendOnly) rename(id string, offset int64) {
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
func (a *appendOnly) placeFrom(offset int64) (p aof.Place, ok bool) {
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

// holdBack lets clients that write wait while the file is too far behind; cron calls it.
func (a *appendOnly) holdBack(p *pause) {
	switch lag := a.lag(); {
	case lag > aofBehind && !a.behind && !a.failing.Load(): // else writes are refused
		a.behind = true
		p.hold(pauseDisk)
	case a.behind && (lag < aofBehind/2 || a.failing.Load()):
		a.behind = false
		p.release(pauseDisk)
	}
}

// openAOF opens and locks the node's files in the AOF directory.
func (s *Server) openAOF() (*aof.Log, error) {
	dir, name := s.aofDir(), s.cfg.String("appendfilename")
	if err := s.aof.lockDir(dir, name); err != nil {
		return nil, errtext.Phrase("Can't use the append only dir %s: %v", dir, config.Reason(err))
	}
	log, err := aof.Open(s.fs, dir, name)
	if err != nil {
		return nil, errtext.Phrase("Can't open the append only file in %s: %v", dir, err)
	}
	if len(log.Strays) > 0 {
		s.log.Warning("The AOF directory %s has no manifest, so these files are ignored and left unchanged: %s", s.cfg.String("appenddirname"), strings.Join(log.Strays, " "))
	}
	if log.Upgraded {
		s.log.Notice("Successfully migrated an old-style AOF file (%s) into the AOF directory (%s).", name, s.cfg.String("appenddirname"))
	}
	return log, nil
}

// applyAppendOnly starts or stops the AOF as appendonly says. During a load it does nothing: a base
// written then would lack the data.
func (s *Server) applyAppendOnly() error {
	s.aof.switching.Lock()
	defer s.aof.switching.Unlock()
	switch {
	case s.aof.starting.Load():
		return nil
	case !s.cfg.Bool("appendonly"):
		s.stopAOF()
		return nil
	}
	return s.startAOF()
}

// startAOF switches the file on while the node serves: it begins with a base, as a
// rewrite does. Until that is there the files of before are what would be loaded.
func (s *Server) startAOF() error {
	if s.aof.current() != nil {
		return nil
	}
	s.giveUpRewrite() // one that began with the AOF off cannot become its base
	log, err := s.openAOF()
	if err != nil {
		s.log.Warning("%v", err)
		return errtext.Wording("Unable to turn on AOF. Check server logs.")
	}
	s.runAOF(s.newAOFWriter(log, nil))
	return nil
}

// runAOF makes the writer the node's, and lets it run.
func (s *Server) runAOF(w *aofWriter) {
	s.aof.mu.Lock()
	s.aof.writer = w
	s.aof.mu.Unlock()
	s.aof.unlockExcept(w.l.Dir())
	go w.run()
}

// startedAOF ends the time in which appendonly could be changed without effect.
func (s *Server) startedAOF() {
	s.aof.starting.Store(false)
	if s.applyAppendOnly() != nil {
		s.log.Warning("Unable to turn on AOF after loading. appendonly has been set to no.")
		_ = s.cfg.Set([]config.Pair{{Name: "appendonly", Value: "no"}}, true) // turning it off cannot fail
	}
}

// stopAOF switches it off. What was written until now stays.
func (s *Server) stopAOF() {
	a := &s.aof
	w := a.current()
	if w == nil {
		return
	}
	s.giveUpRewrite()
	s.failLocalAOFWaits()
	defer s.failLocalAOFWaits() // those that began meanwhile
	w.stop()
	a.mu.Lock()
	a.writer = nil
	a.mu.Unlock()
}

// closeAOF ends the file with the node: nothing is appended to the stream any more.
func (s *Server) closeAOF() {
	s.aof.switching.Lock()
	defer s.aof.switching.Unlock()
	s.stopAOF()
	s.aof.unlockExcept("")
}

// syncPolicy is appendfsync, in the order of its words.
type syncPolicy int64

const (
	syncEverySecond syncPolicy = iota
	syncAlways
	syncNever
)

package server

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/snapshot"
	"clusternode/resp"
)

// ShutdownFlags say how the node shall end.
type ShutdownFlags struct {
	Save, NoSave bool // a dump file is written at the end, whatever save says, or none
	Now          bool // replicas are not waited for
	Force        bool // whatever fails
	Safe         bool // refused while the node owns slots, unless Force is set
	Failover     bool // a cluster primary fails over first, even with Now or without auto-failover-on-shutdown
}

// Errors of Shutdown.
var (
	errShutdownFailed  = errors.New("errors trying to shut down")
	errShutdownAborted = errors.New("the shutdown was aborted")
)

// shutdown is the end of the node, as far as it can still be called off.
type shutdown struct {
	mu  sync.Mutex
	run *shutdownRun // guarded by mu; nil: none is under way

	deadline atomic.Pointer[time.Time] // of the wait in progress; nil: there is none
	clients  atomic.Int64              // that are blocked in SHUTDOWN
	drain    drainer
}

// errExiting refuses what would change the files after the last save, or reverse a shutdown that cannot be aborted any more.
const errExiting = "ERR The server is exiting"

// exiting reports whether the shutdown has reached its final save, or the point where that would be.
func (t *shutdown) exiting() bool {
	run := t.current()
	return run != nil && run.final.Load()
}

// finalize ends the time for SHUTDOWN ABORT. It reports false if one has come.
func (t *shutdown) finalize() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.run.abort) > 0 {
		return false
	}
	t.run.final.Store(true)
	return true
}

// waitsFor starts the countdown that INFO shows. Each step that waits starts it again.
func (t *shutdown) waitsFor(limit time.Duration) {
	deadline := time.Now().Add(limit)
	t.deadline.Store(&deadline)
}

// millisLeft is shutdown_in_milliseconds.
func (t *shutdown) millisLeft() int64 {
	if deadline := t.deadline.Load(); deadline != nil {
		return max(time.Until(*deadline).Milliseconds(), 0)
	}
	return 0
}

func (t *shutdown) underWay() bool { return t.current() != nil }

func (t *shutdown) current() *shutdownRun {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.run
}

// shutdownRun is one attempt. err is valid when decided is closed; nil: the node
// closes.
type shutdownRun struct {
	s       *Server
	flags   ShutdownFlags
	abort   chan struct{} // capacity 1
	hurry   atomic.Bool   // NOW was given, also by a SHUTDOWN that has joined
	final   atomic.Bool   // see shutdown.exiting; set under shutdown.mu
	decided chan struct{}
	err     error

	metLongScript bool // in the last awaitScripts
}

// Shutdown ends the node as SHUTDOWN does: replicas get what they have not got yet
// and a dump file is written if one is to be. It returns when the node is about to
// close, see Done, or with an error if it goes on. Who comes second takes part in
// what is under way.
func (s *Server) Shutdown(f ShutdownFlags) error {
	t := &s.life.leaving
	t.mu.Lock()
	run := t.run
	if run == nil {
		run = &shutdownRun{s: s, flags: f, abort: make(chan struct{}, 1), decided: make(chan struct{})}
		if s.denials.Load()&uint32(denyLoading) != 0 || s.sentinel != nil {
			run.flags.Save, run.flags.NoSave = false, true // there is no data, or none yet
		}
		t.run = run
		go run.carry()
	}
	if f.Now {
		run.hurry.Store(true)
	}
	if f.NoSave && !run.final.Load() { // also if it joins a shutdown that would save
		s.snaps.FreezeFiles(true)
	}
	t.mu.Unlock()
	if f.NoSave && run.blockedByScript(f.Now) {
		s.shutDownDuringScript()
		return nil
	}
	select {
	case <-run.decided:
		return run.err
	case <-s.life.done:
		return s.Err()
	}
}

// abort cancels the shutdown. It returns the error reply if that is not possible.
func (t *shutdown) abort() (refusal string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.run == nil {
		return "ERR No shutdown in progress."
	}
	if t.run.final.Load() {
		return errExiting
	}
	select {
	case t.run.abort <- struct{}{}:
	default: // it knows
	}
	return ""
}

// carry does it.
func (run *shutdownRun) carry() {
	s := run.s
	s.log.Notice("User requested shutdown...")
	// A tenant's script that has written may run until its own time limit. Others must not delay the shutdown.
	s.scripting.endTenantsAt.Store(s.sinceStart() + max(s.cfg.Int("shutdown-timeout"), 1)*int64(time.Second))
	run.err = run.prepare()
	s.scripting.endTenantsAt.Store(0)
	// A stalled node cannot go on serving. Either the stall ends, or the watchdog ends the node.
	for run.err == errShutdownFailed && s.stall() != "" {
		select {
		case <-s.life.done:
			return
		case <-time.After(tickEvery):
		}
	}
	s.life.leaving.deadline.Store(nil)
	if run.err != nil {
		s.deny(denyStopping, false)
		s.pause.Release(pausing.ForShutdown)
		run.releaseScripts()
		switch run.err {
		case errShutdownAborted:
			s.log.Notice("Shutdown manually aborted.")
		default:
			s.log.Warning("Errors trying to shut down the server. Check the logs for more information.")
		}
		s.life.leaving.mu.Lock()
		s.life.leaving.run = nil
		if !s.ending() { // NOSAVE during a script closes the node without this shutdown
			s.snaps.FreezeFiles(false)
		}
		s.life.leaving.mu.Unlock()
		if s.bus != nil {
			s.bus.topologyChanged() // a promotion waits while the node is exiting
		}
		close(run.decided)
		return
	}
	s.repl.lost.ShutDown()
	s.net.listeners.Close() // a script takes the end of its connection to mean that the port is free
	close(run.decided)
	s.Close()
}

// prepare does what has to be done before the node can close.
func (run *shutdownRun) prepare() (err error) {
	s := run.s
	s.life.leaving.waitsFor(time.Duration(s.cfg.Int("shutdown-timeout")) * time.Second)
	if err := run.leaveSlots(); err != nil {
		return err
	}
	redirectEnd := time.Now().Add(min(redirectLimit, time.Duration(s.cfg.Int("shutdown-timeout"))*time.Second))
	leaving, limit := &s.life.leaving, minDrain
	if !run.flags.Now {
		limit = max(limit, time.Duration(s.cfg.Int("shutdown-timeout"))*time.Second)
	}
	defer leaving.drain.avoidResets()()
	stayInSync := func() {}
	defer func() {
		if err != nil {
			stayInSync()
			leaving.drain.reopenProxy()
		} else if !s.scripting.abandoned.Load() {
			run.redirectClients(limit, redirectEnd)
			leaving.waitsFor(limit)
			leaving.drain.closeConnections(limit, false)
		}
	}()
	leaving.waitsFor(limit)
	if !leaving.drain.closeProxy(limit, run.abort) {
		return errShutdownAborted
	}
	if s.bus != nil && s.bus.OwnsSlots() {
		if !run.awaitScripts() {
			return errShutdownAborted
		}
		run.refuseScripts()
	}
	if s.bus != nil {
		stayInSync = s.bus.LeaveInSyncSet(!run.flags.Now) // or its primary would hold writes during the save
	}
	s.deny(denyStopping, true)
	s.sweepShardChannels()
	s.pause.Hold(pausing.ForShutdown)
	keepsData := run.saves() || s.cfg.Bool("appendonly")
	if keepsData && !s.repl.link.AwaitApplied(run.abort) { // the pause prevents further receipts
		return errShutdownAborted
	}
	s.ks.Gate(func() {}) // what was under way is in the stream now, and nothing follows
	if s.scripting.abandoned.Load() {
		return nil // the node is closing already
	}
	if !run.flags.Now {
		if err := run.awaitReplicas(); err != nil {
			return err
		}
	}
	s.repl.primary.LogShutdown()
	if err := run.settleAOF(); err != nil {
		return err
	}
	if !leaving.finalize() {
		return errShutdownAborted
	}
	if s.bus != nil {
		s.ks.Gate(func() {}) // a promotion that has begun ends before the bus reads the replication ID
		s.bus.ShuttingDown(run.saves())
	}
	if s.snaps.CancelSave("There is a child saving an .rdb. Killing it!"); !run.saves() {
		return nil
	}
	s.log.Notice("Saving the final RDB snapshot before exiting.")
	if err := run.save(); err != nil {
		if !run.flags.Force {
			s.log.Warning("Error trying to save the DB, can't exit.")
			return errShutdownFailed
		}
		s.log.Warning("Error trying to save the DB. Exit anyway.")
	}
	return nil
}

// redirectClients lets a node without slots redirect the applications that still use it, until end at most. The other
// nodes see it stop before that, and its files are final, so it may be killed meanwhile. limit bounds the draining.
func (run *shutdownRun) redirectClients(limit time.Duration, end time.Time) {
	s, drain := run.s, &run.s.life.leaving.drain
	former := drain.departure.former.Load()
	goesOn := func() bool { return !run.hurry.Load() && time.Now().Before(end) && !s.ending() }
	if former == nil || !goesOn() || clusterNeedsNode(former, s.cfg, func(string) bool { return true }) {
		return
	}
	s.life.leaving.waitsFor(limit)
	drain.closeConnections(limit, true)
	if !drain.departure.inUse(s.sinceStart()) {
		return
	}
	s.deny(denyExited, true)
	s.bus.Close()
	s.repl.link.Stop()
	if s.cfg.Bool("appendonly") { // or the teardown would begin this, with little time left
		s.search.Indexer.Save()
	}
	s.log.Notice("Redirecting clients for up to %.0f seconds before exiting.", time.Until(end).Seconds())
	s.life.leaving.waitsFor(time.Until(end))
	ctx, stop := context.WithCancel(context.Background())
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()
	watcher.Go(func() {
		s.awaitNeed(ctx, former)
		stop()
	})
	for ctx.Err() == nil && goesOn() && drain.departure.former.Load() != nil && drain.departure.inUse(s.sinceStart()) {
		time.Sleep(replicaPoll)
	}
}

// save makes the final save. A full resynchronization that has begun meanwhile cancels it, which must not end the shutdown.
func (run *shutdownRun) save() error {
	s := run.s
	for {
		err := s.snaps.Save()
		switch {
		case !errors.Is(err, snapshot.ErrCanceled) || ended(s.life.stopping):
			return err
		case denial(s.denials.Load())&denyLoading != 0:
			s.log.Notice("A full resynchronization is loading the dataset. Exiting without a final RDB snapshot.")
			return nil
		}
	}
}

// saves reports whether the shutdown ends with a final save.
func (run *shutdownRun) saves() bool {
	wanted := run.flags.Save || !run.flags.NoSave && run.s.snaps.HasSaveRules()
	return wanted && !run.s.snaps.FilesFrozen()
}

// rejoinWait bounds the wait for a partial resynchronization after the failover of a shutdown.
const rejoinWait = 500 * time.Millisecond

// leaveSlots fails over to a replica where that is asked for, and then applies SAFE.
func (run *shutdownRun) leaveSlots() error {
	s, f := run.s, run.flags
	if s.bus == nil {
		return nil
	}
	if !run.awaitScripts() {
		return errShutdownAborted
	}
	s.life.leaving.waitsFor(time.Duration(s.cfg.Int("shutdown-timeout")) * time.Second)
	if !f.Now && !run.awaitQueues() {
		return errShutdownAborted
	}
	wasReplica := s.repl.Replica.Load()
	if f.Failover && !s.bus.FailOver(run.abort) || !f.Failover && !f.Now && !s.bus.HandOver(run.abort) {
		return errShutdownAborted
	}
	// After a failover, the held scripts are redirected to the new primary. Without one, they run here, unless the
	// shutdown has had to wait for a long script already. Holding them would delay the draining of the proxy.
	if s.bus.OwnsSlots() && run.metLongScript {
		run.refuseScripts()
	} else {
		run.releaseScripts()
	}
	// The files should have the replication ID of the new primary, which forgets the old one if it restarts too.
	for end := time.Now().Add(rejoinWait); !wasReplica && s.busReplica() && !s.repl.link.Up() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	if f.Safe && s.bus.OwnsSlots() {
		if !f.Force {
			s.log.Warning("This primary owns slots, so SAFE refuses to exit. Fail over to a replica first, or use FORCE.")
			return errShutdownFailed
		}
		s.log.Warning("This primary owns slots. Exit anyway.")
	}
	return nil
}

// awaitQueues lets busy in-sync replicas apply what is in their queues now, for shutdown-timeout seconds at most. A
// failover would pause all writes for that time, and might time out. It reports false if the shutdown was aborted.
func (run *shutdownRun) awaitQueues() bool {
	s := run.s
	commits, offset := s.repl.Commits, s.repl.Stream.Offset()
	for commits.Queuing() && commits.Committed() < offset && s.life.leaving.millisLeft() > 0 {
		select {
		case <-time.After(replicaPoll):
		case <-run.abort:
			return false
		case <-s.life.stopping:
			return true
		}
	}
	return true
}

// settleAOF brings the append-only file to the disk, so that clients who wait for that
// get their replies. One that has no base yet would be lost.
func (run *shutdownRun) settleAOF() error {
	s := run.s
	w := s.aof.Current()
	if w == nil {
		return nil
	}
	limit := time.Duration(s.cfg.Int("shutdown-timeout")) * time.Second
	if run.flags.Now {
		limit = 10 * time.Millisecond
	}
	s.life.leaving.waitsFor(limit)
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	select {
	case <-w.Based():
	case <-run.abort:
		return errShutdownAborted
	case <-s.life.stopping:
	case <-timeout.C:
		if ended(w.Based()) { // select takes any case that is ready
			break
		}
		if !run.flags.Force {
			s.log.Warning("Writing initial AOF, can't exit.")
			return errShutdownFailed
		}
		s.log.Warning("Writing initial AOF. Exit anyway.")
	}
	s.log.Notice("Calling fsync() on the AOF file.")
	w.Flush()
	return nil
}

// replicaPoll is how often the end looks whether replicas have everything.
const replicaPoll = 10 * time.Millisecond

// awaitReplicas waits until all replicas have everything, with writes held back,
// for shutdown-timeout seconds at most.
func (run *shutdownRun) awaitReplicas() error {
	s := run.s
	limit := time.Duration(s.cfg.Int("shutdown-timeout")) * time.Second
	if behind, _ := s.repl.primary.ReplicasBehind(); behind == 0 || limit == 0 {
		return nil
	}
	s.log.Notice("Waiting for replicas before shutting down.")
	s.ks.Gate(s.repl.askFinalAcks)
	s.life.leaving.waitsFor(limit)
	end := time.NewTimer(limit)
	defer end.Stop()
	look := time.NewTicker(replicaPoll)
	defer look.Stop()
	for {
		select {
		case <-run.abort:
			return errShutdownAborted
		case <-s.life.stopping:
			return nil
		case <-end.C:
			return nil
		case <-look.C:
			if behind, _ := s.repl.primary.ReplicasBehind(); behind == 0 {
				return nil
			}
		}
	}
}

// handleShutdown is SHUTDOWN [NOSAVE|SAVE] [NOW] [FORCE] [SAFE] [FAILOVER] [ABORT]. Its client waits
// for the outcome; there is a reply only if the node goes on.
func (s *Server) handleShutdown(x *core.Ctx) {
	f, abort, ok := parseShutdown(x.Args[1:])
	if ok && !abort {
		s.life.leaving.clients.Add(1)
		defer s.life.leaving.clients.Add(-1)
	}
	switch {
	case !ok:
		x.W.Error(resp.ErrSyntax)
	case abort:
		if refusal := s.life.leaving.abort(); refusal != "" {
			x.W.Error(refusal)
		} else {
			x.W.OK()
		}
	case s.Shutdown(f) != nil:
		x.W.Error("ERR Errors trying to SHUTDOWN. Check logs.")
	default:
		x.C.Flags |= core.ClientCloseAfterReply
	}
}

// Set sets the flag of a word, in lower case, of SHUTDOWN or of the directives
// shutdown-on-sigint and -sigterm. It reports false for a word that is none.
func (f *ShutdownFlags) Set(word string) bool {
	switch word {
	case "save":
		f.Save = true
	case "nosave":
		f.NoSave = true
	case "now":
		f.Now = true
	case "force":
		f.Force = true
	case "safe":
		f.Safe = true
	case "failover":
		f.Failover = true
	default:
		return false
	}
	return true
}

// parseShutdown reads the arguments of SHUTDOWN.
func parseShutdown(args [][]byte) (f ShutdownFlags, abort, ok bool) {
	for _, a := range args {
		switch word := strings.ToLower(string(a)); {
		case word == "abort":
			abort = true
		case !f.Set(word):
			return f, abort, false
		}
	}
	return f, abort, !(abort && f != ShutdownFlags{}) && !(f.Save && f.NoSave)
}

// ending reports whether the teardown has begun.
func (s *Server) ending() bool { return ended(s.life.stopping) }

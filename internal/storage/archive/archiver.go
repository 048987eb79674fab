package archive

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/sys/chans"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

const (
	tick = machine.TickInterval
	// closeWait is for how long a closing archiver uploads what is left.
	closeWait = 3 * time.Second
)

// archiver connects a node to one store.
type archiver struct {
	// Constant.
	*Service
	to      store.Location
	options machine.Options
	dir     string
	store   store.Store
	loaded  saved

	driver
	tasks   tasks
	closed  bool // guarded by mu
	failing bool // the log has said so; owned by the goroutine of run

	branchPending atomic.Bool // as the machine last reported it, so that a write need not take mu
}

func newArchiver(s *Service, t store.Location, known *machine.State) (_ *archiver, err error) {
	a := &archiver{Service: s, to: t, dir: s.directory()}
	if a.store, err = store.Open(t); err != nil {
		return nil, err
	}
	if a.loaded, err = readSaved(a.dir); err != nil {
		s.log.Warning("Ignoring %s: %v", filepath.Join(a.dir, savedName), err)
	}
	o := &a.options
	o.URL, o.Target, o.Directory = digest(strings.TrimRight(t.URL, "/")), digest(t), strings.HasPrefix(t.URL, "file:")
	o.Clustered, o.ReplID, o.State = s.repl.Clustered, s.repl.Identity().ID, a.loaded.State
	if known != nil {
		o.State = machine.State{Identity: known.Identity}
	} else if o.State.Replaced {
		s.repl.Replaced.Store(true)
	}
	if o.Directory {
		a.store = mount{a.store}
	}
	rand.Read(o.Seed[:])
	a.loaded.URLs = dropUselessSpools(a.dir, o.URL, a.loaded.URLs)
	a.tasks.ctx, a.tasks.cancel = context.WithCancel(context.Background())
	a.machine, a.stream, a.committed, a.seal, a.other = machine.New(*o), s.repl.Stream, s.repl.Commits.Committed, s.encrypt, a.act
	a.shared = a.shared.update(new(s.host.Node()), s.keys()) // a write may begin a branch before the first step
	a.mu.Lock()                                              // Lost needs the queue
	defer a.mu.Unlock()
	a.queue = spool.Open(spool.Options{
		Store: a.store, Dir: filepath.Join(a.dir, spoolPrefix+o.URL), Counters: &s.counters,
		Limit: func() int64 { return s.cfg.Int("archive-spool-limit") },
		Lost: func(name string, err error) {
			s.log.Warning("The archive lacks %s, because its spool file is unusable: %v", name, err)
			a.decide(func() { a.machine.ObjectLost(a.inputOf(machine.Node{})) })
		},
	})
	s.log.Notice("Archiving to %s", t.URL)
	return a, nil
}

// decide calls f, which may use the machine, and executes the actions. It does nothing once the archiver is closed.
func (a *archiver) decide(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		f()
		a.execute()
		a.branchPending.Store(a.machine.BranchPending())
	}
}

// beginPendingBranch puts the first mark of a restarted or promoted primary before its first write. The caller is inside
// the keyspace.
func (a *archiver) beginPendingBranch() {
	if a.branchPending.Load() {
		a.decide(func() { a.machine.Writing(a.input()) })
	}
}

// input describes the node. The caller holds mu.
func (a *archiver) input() *machine.Input { return a.inputOf(a.host.Node().Node) }

func (a *archiver) inputOf(n machine.Node) *machine.Input {
	id := a.repl.Identity()
	in := &machine.Input{Node: n, Settings: a.settings(), Stream: machine.Stream{Replica: a.repl.Replica.Load(), ID: id.ID}}
	in.Stream.Replaced = a.repl.Replaced.Load() || a.repl.Strayed.Load()
	if id.ID2 != replication.NoID {
		in.Stream.PreviousID, in.Stream.ChangedAt = id.ID2, id.Second-1
	}
	a.complete(in)
	in.Now, in.Stream.LastWrite = time.Now(), a.lastWrite.Load() // after the offset, because writers set the time first
	return in
}

// act executes an action that does not concern the recording.
func (a *archiver) act(action machine.Action) {
	switch action := action.(type) {
	case machine.Wake:
		chans.Notify(a.wake)
	case machine.SetReplaced:
		a.repl.Replaced.Store(bool(action))
		if !action { // a restart would find the mark
			a.staleAOF.Store(true)
		}
	case machine.Run:
		a.startTask(action)
	case machine.CancelBase:
		if a.tasks.cancelBase != nil {
			a.tasks.cancelBase()
		}
	case machine.LeaveLineage:
		a.tasks.running.Go(func() { a.host.ReplaceClusterID(action.Cluster) })
	case machine.Log:
		write := [...]func(string, ...any){machine.Verbose: a.log.Verbose, machine.Notice: a.log.Notice, machine.Warning: a.log.Warning}
		write[action.Level]("%s", action.Text)
	}
}

// resume continues the previous process' branch, if it can. The caller is inside the keyspace.
func (a *archiver) resume(file *loadedAOF) {
	a.decide(func() {
		a.running.Store(a)
		a.driver.resume(a.input(), a.loaded.Stop, file, a.options, func(err error) {
			a.log.Warning("Cannot archive the last writes before the restart from the AOF: %v", err)
		})
	})
}

// run returns when the target has changed or the node stops, and reports the latter.
func (a *archiver) run(stopping <-chan struct{}) (last machine.State, stopped bool) {
	ticker := time.NewTimer(tick)
	defer ticker.Stop()
	for !stopped && a.step() {
		select {
		case <-ticker.C:
			ticker.Reset(osproc.Aligned(tick))
		case <-a.wake:
		case <-stopping:
			stopped = true
		}
	}
	var at machine.Stop
	a.decide(func() {
		at, a.closed = a.suspend(a.input), true
		last = a.machine.State(a.input())
		a.gaps.Add(a.machine.Status(time.Now(), false).Gaps)
	})
	a.tasks.cancel()
	if !a.closeSpool() {
		at = machine.Stop{}
	}
	a.tasks.running.Wait()
	a.store.Close()
	if last.Seen || at.Continuable() || last.Replaced && last.Lineage != "" {
		if err := a.save(last, at); err != nil {
			a.log.Warning("Archive: cannot save %s: %v", savedName, err)
		}
	}
	return last, stopped
}

// step reports false when the archiver has been replaced.
func (a *archiver) step() (goesOn bool) {
	replaced := a.target() != a.to
	n := a.host.Node()
	if n.WantsBranch() && !replaced && !a.stream.HasBacklog() {
		a.host.BeginBacklog() // without it, the replication ID and the offset do not identify the data
	}
	a.tasks.stopping.Store(n.Stopping)
	shared := a.shared.update(&n, a.keys()) // only this goroutine writes a.shared
	a.host.InKeyspace(func() {
		a.decide(func() {
			a.shared = shared
			in := a.input()
			goesOn = !replaced || in.Draining
			if goesOn {
				a.machine.Tick(in)
			} else {
				a.machine.Leave(in)
			}
		})
	})
	if !a.repl.Replaced.Load() && a.staleAOF.CompareAndSwap(true, false) {
		a.rewriteAOF()
	}
	err := a.storeError()
	if err != nil && !a.failing {
		a.log.Warning("Uploads to the archive fail, and are retried: %v", err)
	} else if err == nil && a.failing {
		a.log.Notice("Uploads to the archive work again")
	}
	a.failing = err != nil
	return goesOn
}

// storeError is why uploads fail at present, or nil.
func (a *archiver) storeError() error {
	_, err := a.queue.State()
	if base := a.tasks.baseQueue.Load(); err == nil && base != nil {
		_, err = base.State()
	}
	return err
}

// closeSpool uploads what is left for a short time, and saves the rest. It reports whether nothing was lost.
func (a *archiver) closeSpool() (complete bool) {
	wait := closeWait
	if limit := time.Duration(a.cfg.Int("shutdown-timeout")) * time.Second; limit > 0 {
		wait = min(wait, limit/2)
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	complete = a.recorder == nil || a.recorder.await(ctx) == nil
	if _, err := a.queue.State(); err == nil {
		_ = a.queue.Drain(ctx) // the rest is saved or reported below
	}
	waited, _ := a.queue.State()
	lost := a.queue.Close(true)
	if lost > 0 {
		a.log.Warning("%d bytes were not uploaded to %s", lost, a.to.URL)
	} else if waited > 0 {
		a.log.Warning("The last writes are not in %s yet. They wait in %s", a.to.URL, a.queue.Dir)
	}
	return complete && lost == 0
}

package archive

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"clusternode/internal/archive/format"
	"clusternode/internal/archive/spool"
	"clusternode/internal/archive/store"
	"clusternode/internal/sys/osproc"
)

const (
	// tick is the time between marks while there are writes.
	tick = 100 * time.Millisecond
	// closeWait is for how long a closing archiver uploads what is left.
	closeWait = 3 * time.Second
)

// archiver writes to one target.
type archiver struct {
	// Constant.
	*Service
	to       store.Location
	storeID  string
	dir      string
	store    store.Store
	queue    *spool.Queue
	lastStop stop
	chores   chores

	mu       sync.Mutex
	closed   bool
	identity identity
	replID   string    // the node's, as of the last HistoryChanged
	branch   *branch   // that is being recorded, or nil
	fork     *fork     // where the next one can begin, or nil
	recorder *recorder // the last that was started, or nil
	shared   sharedState
	progress progress
}

func newArchiver(s *Service, t store.Location, known *identity) (_ *archiver, err error) {
	a := &archiver{Service: s, to: t, storeID: digest(strings.TrimRight(t.URL, "/")), dir: s.directory(), chores: newChores()}
	a.replID = s.repl.Identity().ID
	if a.store, err = store.Open(t); err != nil {
		return nil, err
	}
	if strings.HasPrefix(t.URL, "file:") {
		a.store = mount{a.store}
	}
	state, err := readSaved(a.dir)
	if err != nil {
		s.log.Warning("Ignoring %s: %v", filepath.Join(a.dir, savedName), err)
	}
	a.identity, a.lastStop = state.identity, state.Stop
	if known != nil {
		a.identity = *known
	}
	own := "spool-" + a.storeID
	entries, _ := os.ReadDir(a.dir) // it may not exist yet
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "spool-") && e.Name() != own { // of an unfinished base, or for another URL
			os.RemoveAll(filepath.Join(a.dir, e.Name()))
		}
	}
	a.queue = spool.Open(spool.Options{
		Store: a.store, Dir: filepath.Join(a.dir, own), Counters: &s.counters,
		Limit: func() int64 { return s.cfg.Int("archive-spool-limit") },
		Lost: func(name string, err error) {
			s.log.Warning("The archive lacks %s, because its spool file is unusable: %v", name, err)
			notify(a.chores.audit)
		},
	})
	s.log.Notice("Archiving to %s", t.URL)
	return a, nil
}

// run returns when the target has changed or the node stops, and reports the latter.
func (a *archiver) run(stopping <-chan struct{}) (stopped bool) {
	ctx, cancel := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	for _, f := range []func(context.Context){a.runBases, a.runUpkeep, a.runSaves} {
		tasks.Go(func() { f(ctx) })
	}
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
	cancel()
	at := a.close(stopped || a.target().URL == a.to.URL)
	tasks.Wait()
	a.store.Close()
	if a.identity.seen {
		a.report(saving, saved{a.identity, at}.write(a.dir))
	}
	return stopped
}

// step reports false when the archiver has been replaced.
func (a *archiver) step() (goesOn bool) {
	replaced := a.target() != a.to
	n := a.host.Node()
	if n.wantsBranch() && !replaced && !a.repl.Stream.Backlog().On {
		a.host.BeginBacklog() // without it, the replication ID and the offset do not identify the data
	}
	shared := a.shared.update(&n, a.keys()) // only this goroutine writes a.shared
	a.host.InKeyspace(func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		n, now := a.host.Node(), time.Now()
		a.shared = shared
		if a.fork != nil && a.fork.cursor.Lag() > maxForkLag {
			a.setFork(nil)
		}
		goesOn = !replaced || n.Draining
		switch b := a.branch; {
		case !goesOn && b != nil && b.primary:
			a.endWithMark(&n, format.Stopped)
		case !goesOn:
		case a.repl.Replica.Load():
			a.stepReplica(now)
		default:
			a.stepPrimary(&n, now)
		}
		a.noteProgress(&n, now)
	})
	a.logStoreState()
	return goesOn
}

// close ends the recording, and returns where a later process can continue it. keep saves what is not uploaded in time.
func (a *archiver) close(keep bool) (at stop) {
	a.mu.Lock()
	a.closed = true
	if b := a.branch; b != nil && b.primary {
		n := a.host.Node()
		if end := a.endPrimary(&n, a.repl.Stream.Boundary, format.Stopped); end >= b.layout.Offset {
			a.forkAt(end, b.layout.ReplID, b.chain)
		}
	} else if b != nil {
		a.abandon()
	}
	at = a.suspend()
	last := a.recorder
	a.mu.Unlock()

	wait := closeWait
	if limit := time.Duration(a.cfg.Int("shutdown-timeout")) * time.Second; limit > 0 {
		wait = min(wait, limit/2)
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	if last != nil && last.await(ctx) != nil {
		at = stop{}
	}
	if _, err := a.queue.State(); err == nil {
		_ = a.queue.Drain(ctx) // the rest is saved or reported below
	}
	waited, _ := a.queue.State()
	if lost := a.queue.Close(keep); lost > 0 {
		a.log.Warning("%d bytes were not uploaded to %s", lost, a.to.URL)
		return stop{}
	} else if waited > 0 {
		a.log.Warning("The last writes are not in the archive yet. They wait in %s", a.dir)
	}
	return at
}

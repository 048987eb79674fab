package cli

import (
	"context"
	"os/signal"
	"syscall"
	"time"

	"clusternode/internal/admin/topology"
)

var watchVerb = verb{
	name: "watch", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show a live view of every node",
	story: `Shows the slots, keys, commands per second, memory, clients and replication
lag of every node, and the running slot migrations. Replicas are listed below
their primary. The view is refreshed every second. Press q or Ctrl-C to quit.

If standard output is not a terminal, it prints a summary every second. With
--json it prints one JSON object per line.`,
	example: "clusternode cluster watch 127.0.0.1:7000\n" +
		"clusternode cluster watch 127.0.0.1:7000 --json --count 1",
	options: []string{"count"},
	run:     runWatch,
}

const (
	watchEvery = time.Second
	// answerLimit is how long a refresh waits for a node. One that is slower is shown as it was.
	answerLimit = watchEvery / 2
)

// watcher asks all nodes again and again. Each has a goroutine of its own while it is asked, so that one that hangs holds up nobody.
type watcher struct {
	s       *session
	ctx     context.Context
	round   int
	members map[string]*subject // by id
}

func runWatch(s *session) (any, error) {
	target, err := topology.ParseTarget(s.target())
	if err != nil {
		return nil, err
	}
	seed, err := topology.Ask(s.Ctx, target, s.Who)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(s.Ctx)
	if s.out.keyboard != nil {
		// By default these signals would end the process without restoring the terminal.
		var stop func()
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGQUIT)
		defer stop()
		defer onQuitKey(s.out.keyboard, cancel)()
	}
	w := &watcher{s: s, ctx: ctx, members: map[string]*subject{}}
	defer cancel()
	w.members[seed.ID] = w.newSubject(seed.Addr, seed)
	return nil, w.run()
}

// run shows the cluster until the count is reached or somebody interrupts, which is no error.
func (w *watcher) run() error {
	show := func(st *watchState) { w.s.out.record(st, st.summary()) }
	if w.s.out.terminal && !w.s.out.quiet {
		screen := openScreen(w.s.out.raw)
		defer screen.close()
		show = func(st *watchState) { screen.draw(st.text()) }
	}
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for n := 1; ; n++ {
		w.refresh()
		if w.ctx.Err() != nil {
			return nil
		}
		show(stateOf(w.members, time.Now()))
		if n == w.s.o.count || w.s.out.outLost.Load() {
			return nil
		}
		select {
		case <-w.ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

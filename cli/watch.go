package cli

import (
	"context"
	"os/signal"
	"syscall"
	"time"

	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
)

var watchSubcommand = subcommand{
	name: "watch", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show a live view of every node",
	description: `Shows the slots, keys, commands per second, memory, clients and replication
lag of every node, and the running slot migrations. Replicas are listed below
their primary. The view is refreshed every second. Press q or Ctrl-C to quit.

If standard output is not a terminal, it prints a summary every second. With
--json it prints one JSON object per line.`,
	example: "clusternode cluster watch 127.0.0.1:7000\n" +
		"clusternode cluster watch 127.0.0.1:7000 --json --count 1",
	options: []string{"count"},
	run:     runWatch,
}

const watchEvery = time.Second

func runWatch(s *session) (any, error) {
	target, err := topology.ParseTarget(s.target())
	if err != nil {
		return nil, err
	}
	seed, err := topology.Ask(s.Ctx, target, s.Who)
	if err != nil {
		return nil, err
	}
	seed.Conn.Close()
	ctx, cancel := context.WithCancel(s.Ctx)
	if s.out.keyboard != nil {
		// By default these signals would end the process without restoring the terminal.
		var stop func()
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGQUIT)
		defer stop()
		defer onQuitKey(s.out.keyboard, cancel)()
	}
	defer cancel()
	return nil, s.watch(ctx, monitor.NewWatcher(ctx, seed, s.Who))
}

// watch shows the cluster until the count is reached or somebody interrupts, which is no error.
func (s *session) watch(ctx context.Context, w *monitor.Watcher) error {
	show := func(st *watchState) { s.out.record(st, st.summary()) }
	if s.out.terminal && !s.out.quiet {
		screen := openScreen(s.out.raw)
		defer screen.close()
		show = func(st *watchState) { screen.draw(st.text()) }
	}
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for n := 1; ; n++ {
		members, err := w.Poll()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		show(stateOf(members, time.Now()))
		if n == s.o.count || s.out.outLost.Load() {
			return nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

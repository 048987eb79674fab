package cli

import (
	"context"
	"time"
)

var watchVerb = verb{
	name: "watch", args: "HOST:PORT", least: 1, most: 2,
	summary: "a live view of all nodes",
	story: `Shows each second what the nodes do: role, slots, keys, commands per second, memory, clients, how many bytes
a replica is behind, and slots that are on the move. Nodes that come, go or fall silent are followed.
Ctrl-C ends it.

Where standard output is no terminal a line comes each second, with --json an object on a line.`,
	example: "clusternode cluster watch 127.0.0.1:7000\nclusternode cluster watch 127.0.0.1:7000 --json --count 1",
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
	target, err := parseTarget(s.target())
	if err != nil {
		return nil, err
	}
	seed, err := ask(s.ctx, target, s.o.who)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(s.ctx)
	w := &watcher{s: s, ctx: ctx, members: map[string]*subject{}}
	defer cancel()
	w.members[seed.ID] = w.newSubject(seed.addr, seed)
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
		if n == w.s.o.count {
			return nil
		}
		select {
		case <-w.ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

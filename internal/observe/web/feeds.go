package web

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/monitor"
	"clusternode/internal/overview"
	"clusternode/internal/redislog"
)

// Monitor polls a cluster until ctx ends or it fails, and returns the cause.
type Monitor func(ctx context.Context, source overview.Source, sink overview.Sink) error

// Poll is the Monitor for a real cluster.
func Poll(ctx context.Context, source overview.Source, sink overview.Sink) error {
	return monitor.Run(ctx, source, sink)
}

const (
	// maxFeeds bounds the polling: each feed has a connection to every node.
	maxFeeds = 16
	// feedLinger is how long a feed runs without viewers, so that the charts continue when a page is shown again.
	feedLinger = 5 * time.Minute
	// viewedFor is how long a request counts as interest in a feed, or in its slots.
	viewedFor = 15 * time.Second
)

// feeds has one feed per login. The password is part of the key, because it may be valid on only some nodes.
type feeds struct {
	// constant after OpenDashboard
	monitor Monitor
	log     *redislog.Logger
	entry   func() (string, *tls.Config)

	running sync.WaitGroup

	mu      sync.Mutex
	byLogin map[login]*feed // guarded by mu
	closed  bool            // guarded by mu
}

// feed is what a monitor has reported last. It implements overview.Sink.
type feed struct {
	source overview.Source
	ctx    context.Context
	cancel context.CancelFunc
	linger *time.Timer
	viewed time.Time // guarded by feeds.mu

	ready       chan struct{} // closed with the first state
	state       atomic.Pointer[stateDocuments]
	slots       atomic.Pointer[map[overview.SlotMetric]*document]
	slotsViewed atomic.Pointer[time.Time]

	memory, indexes, adminIndexes report
}

// stateDocuments are one state for a viewer with and without @admin on this node.
type stateDocuments struct{ full, restricted *document }

func newStateDocuments(state *overview.State) *stateDocuments {
	full := *state
	full.Admin = true
	restricted := *state
	restricted.ChangesHidden = true
	restricted.Events = slices.DeleteFunc(slices.Clone(state.Events), overview.Event.IsChange)
	return &stateDocuments{newDocument(&full), newDocument(&restricted)}
}

// document is a JSON reply. It is encoded once, when it is first requested.
type document struct {
	tag  string
	body func() []byte
}

func newDocument(v any) *document {
	return &document{`"` + rand.Text() + `"`, sync.OnceValue(func() []byte { return encode(v) })}
}

// view returns the feed of a login that has been checked, and starts it if necessary.
func (fs *feeds) view(who login) (*feed, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.byLogin[who]
	switch {
	case fs.closed:
		return nil, errors.New("the node is shutting down")
	case f == nil && who != anonymous && !fs.makeRoom():
		return nil, errors.New("too many different users have the dashboard of this node open: use that of another node")
	case f == nil:
		f = fs.start(who)
	}
	f.viewed = time.Now()
	f.linger.Reset(feedLinger)
	return f, nil
}

// makeRoom ends a feed without viewers if there are too many, and reports whether one can be started.
func (fs *feeds) makeRoom() bool {
	for who, f := range fs.byLogin {
		if len(fs.byLogin) >= maxFeeds && time.Since(f.viewed) > viewedFor {
			fs.endLocked(who)
		}
	}
	return len(fs.byLogin) < maxFeeds
}

func (fs *feeds) start(who login) *feed {
	f := &feed{source: overview.Source{Entry: fs.entry, User: who.User, Password: who.Password}, ready: make(chan struct{})}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	end := func() {
		fs.mu.Lock()
		defer fs.mu.Unlock()
		if fs.byLogin[who] == f {
			fs.endLocked(who)
		}
	}
	f.linger = time.AfterFunc(feedLinger, end)
	if fs.byLogin == nil {
		fs.byLogin = map[login]*feed{}
	}
	fs.byLogin[who] = f
	fs.running.Go(func() {
		err := fs.monitor(f.ctx, f.source, f)
		if f.ctx.Err() == nil {
			fs.log.Warning("The dashboard's polling has failed, and restarts with the next request: %v", err)
			end()
		}
	})
	return f
}

// end stops the feed of a login, if it has one.
func (fs *feeds) end(who login) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.endLocked(who)
}

func (fs *feeds) endLocked(who login) {
	if f := fs.byLogin[who]; f != nil {
		f.cancel()
		f.linger.Stop()
		delete(fs.byLogin, who)
	}
}

// endAll stops all feeds without waiting for them.
func (fs *feeds) endAll() {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for who := range fs.byLogin {
		fs.endLocked(who)
	}
}

func (fs *feeds) close() {
	fs.mu.Lock()
	fs.closed = true
	fs.mu.Unlock()
	fs.endAll()
	fs.running.Wait()
}

func (f *feed) SetState(state *overview.State) {
	if f.ctx.Err() == nil && f.state.Swap(newStateDocuments(state)) == nil { // the end interrupts the polls
		close(f.ready)
	}
}

func (f *feed) WantsSlots() bool {
	viewed := f.slotsViewed.Load()
	if viewed == nil || time.Since(*viewed) > viewedFor {
		f.slots.Store(nil) // they would be out of date for the next viewer
		return false
	}
	return true
}

func (f *feed) SetSlots(all []overview.SlotValues) {
	documents := map[overview.SlotMetric]*document{}
	for _, values := range all {
		documents[values.Metric] = newDocument(values)
	}
	f.slots.Store(&documents)
}

// slotValues returns the JSON of a metric, and has the monitor keep it current for a while.
func (f *feed) slotValues(metric overview.SlotMetric) []byte {
	f.slotsViewed.Store(new(time.Now()))
	if documents := f.slots.Load(); documents != nil && (*documents)[metric] != nil {
		return (*documents)[metric].body()
	}
	return encode(overview.SlotValues{Time: time.Now().UnixMilli(), Metric: metric, Values: []float64{}})
}

package web

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"clusternode/internal/admin/monitor"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
)

const (
	// indexesFor is how long the list of indexes is served before a request reads it again.
	indexesFor = 15 * time.Second
	// failedFor replaces it after an error, which may add an entry to ACL LOG.
	failedFor = time.Minute
	// reportLimit ends a reading that a node delays.
	reportLimit = 5 * time.Minute
)

// report is the latest result of a reading that is too expensive for the polls. It belongs to one feed, so only viewers
// with the same login share it.
type report struct {
	mu    sync.Mutex
	reply reportReply
}

// reportReply is the JSON of a report. Result and Error are both empty before the first reading has ended.
type reportReply struct {
	Running bool   `json:"running"`
	Time    int64  `json:"time,omitempty"` // when the last reading ended
	Result  any    `json:"result,omitempty"`
	Error   string `json:"error,omitempty"`
}

// reading makes the Result of a report.
type reading func(ctx context.Context) (any, error)

func (r *report) current() reportReply {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reply
}

// refresh starts a reading, unless one is running. The reading ends with the feed.
func (fs *feeds) refresh(f *feed, r *report, read reading) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reply.Running || fs.closed {
		return
	}
	r.reply.Running = true
	fs.running.Go(func() {
		ctx, cancel := context.WithTimeout(f.ctx, reportLimit)
		defer cancel()
		result, err := read.guarded(ctx)
		reply := reportReply{Time: time.Now().UnixMilli(), Result: result}
		if err != nil {
			reply.Result = nil
			reply.Error = safetext.Line(safetext.HideCredentials(err.Error()))
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.reply = reply
	})
}

// guarded turns a panic into an error, so that it does not end the node.
func (read reading) guarded(ctx context.Context) (result any, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("internal error: %v", p)
		}
	}()
	return read(ctx)
}

// serveMemory replies with the viewer's last sample of the keys. POST first starts a new one.
func (a *api) serveMemory(w http.ResponseWriter, req *http.Request, who login) {
	if !a.isAdmin(who.User) {
		writeError(w, http.StatusForbidden, "key prefixes need a user with @admin")
		return
	}
	if req.Method == http.MethodPost && !sendsJSON(req) {
		writeError(w, http.StatusUnsupportedMediaType, errNotJSON)
		return
	}
	f := a.feed(w, who)
	if f == nil {
		return
	}
	if req.Method == http.MethodPost {
		a.feeds.refresh(f, &f.memory, func(ctx context.Context) (any, error) { return a.sampleMemory(ctx, f.source) })
	}
	writeBody(w, http.StatusOK, encode(f.memory.current()))
}

// sampleMemory first waits for the sample of any other viewer, because each one visits all keys.
func (a *api) sampleMemory(ctx context.Context, source overview.Source) (any, error) {
	select {
	case a.sampling <- struct{}{}:
		defer func() { <-a.sampling }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return monitor.Memory(ctx, source)
}

// serveIndexes replies with the viewer's last list of indexes, and starts to read a new one if that is old.
func (a *api) serveIndexes(w http.ResponseWriter, req *http.Request, who login) {
	f := a.feed(w, who)
	if f == nil {
		return
	}
	admin := a.isAdmin(who.User)
	r := &f.indexes
	if admin {
		r = &f.adminIndexes
	}
	last := r.current()
	lifetime := indexesFor
	if last.Error != "" {
		lifetime = failedFor
	}
	if time.Since(time.UnixMilli(last.Time)) > lifetime {
		a.feeds.refresh(f, r, func(ctx context.Context) (any, error) { return monitor.Indexes(ctx, f.source, admin) })
	}
	writeBody(w, http.StatusOK, encode(r.current()))
}

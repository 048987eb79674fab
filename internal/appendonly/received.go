package appendonly

import (
	"cmp"
	"context"
	"io"
	"strconv"
	"time"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/snapshot"
)

// A full resynchronization replaces the data, and the AOF needs a new base. Until it has one, a restart would load the
// old data. The RDB that the primary sends is such a base, so it is copied while it is loaded. Where that is not
// possible, the writer starts a rewrite afterwards, and Covers reports false until that has ended.

// Received is the RDB of a full resynchronization on its way to become the base. One goroutine calls Tee, Sync,
// AOF.Replaced and End, in this order. The methods do nothing on nil.
type Received struct {
	r    *aofRewrite
	head []byte // the first bytes, which have the RDB version
	err  error
}

const (
	rdbHeaderLen = len("REDIS0011")
	// receivePatience bounds the wait for a canceled rewrite to end.
	receivePatience = time.Second
)

// Receive begins a base. It returns nil if the AOF is off or cannot use an RDB now.
func (a *AOF) Receive(ctx context.Context) *Received {
	if a == nil || !a.settings.preamble.True() {
		return nil
	}
	return a.receive(ctx)
}

func (a *AOF) receive(ctx context.Context) *Received {
	w := a.Current()
	if w == nil {
		return nil
	}
	r := &aofRewrite{a: a, w: w, log: w.l, fresh: true, form: snapshot.BaseRDB, asked: time.Now(), wish: new(snapshot.Request), begun: make(chan struct{})}
	a.receiving.Store(true)
	for !a.reserve(r) {
		if ctx.Err() != nil || time.Since(r.asked) > receivePatience {
			a.receiving.Store(false)
			return nil
		}
		a.giveUpRewrite() // it is of data that is about to go
		time.Sleep(time.Millisecond)
	}
	return &Received{r: r}
}

// reserve makes r the rewrite that is under way, unless there is one.
func (a *AOF) reserve(r *aofRewrite) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := &a.rewrites
	if t.run != nil {
		return false
	}
	t.run, t.began, t.tried = r, true, r.asked
	r.markBegun()
	return true
}

// Tee returns a reader that copies in to the base. A failure to write does not affect it.
func (rc *Received) Tee(in io.Reader) io.Reader {
	if rc == nil {
		return in
	}
	return io.TeeReader(in, rc)
}

// Write implements io.Writer for Tee.
func (rc *Received) Write(b []byte) (int, error) {
	rc.head = append(rc.head, b[:min(len(b), rdbHeaderLen-len(rc.head))]...)
	if rc.err == nil {
		_, rc.err = rc.r.Write(b)
	}
	return len(b), nil
}

// errRDBVersion is the reason not to use an RDB that the programs for which rdb-version is set could not load.
const errRDBVersion = errtext.Wording("its version is newer than rdb-version")

// Sync brings the complete RDB to the disk.
func (rc *Received) Sync() {
	if rc == nil {
		return
	}
	if rc.tooNew() {
		rc.err = cmp.Or[error](rc.err, errRDBVersion)
	}
	rc.finish()
}

// tooNew reports whether the RDB has a later version than a rewrite would.
func (rc *Received) tooNew() bool {
	a := rc.r.a
	version, _ := strconv.ParseInt(string(rc.head[max(len(rc.head)-3, 0):]), 10, 64) // the loader has checked it
	// A cluster primary exceeds the usual version only where a rewrite would.
	wanted := a.cfg.Int("rdb-version")
	return version > wanted && (!a.host.Clustered() || wanted < 11)
}

func (rc *Received) finish() {
	if rc.err == nil {
		rc.err = rc.r.base.Finish(nil)
	}
}

// Replaced is called under the gate when a full resynchronization has replaced the data and reset the stream to at.
// rc is the RDB of that data, or nil.
func (a *AOF) Replaced(rc *Received, at snapshot.Start) {
	if a == nil || a.Current() == nil {
		return
	}
	a.outdated.Store(true)
	a.wanted.Store(0) // an offset of the old stream
	if rc != nil && rc.err == nil && rc.r.w == a.Current() && !rc.r.wish.Canceled() {
		rc.r.at = at
		rc.r.turnWriter()
	}
}

// End makes the RDB the base if Replaced has accepted it, and removes it otherwise.
func (rc *Received) End() {
	if rc == nil {
		return
	}
	r, a := rc.r, rc.r.a
	defer a.receiving.Store(false)
	if r.cursor != nil {
		r.adopt(nil)
		return
	}
	if rc.err != nil {
		a.log.Notice("The RDB of the master cannot be the base of the AOF: %v", config.Reason(rc.err))
	}
	if r.base != nil {
		_ = r.base.Finish(snapshot.ErrCanceled) // removes the file
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rewrites.run, a.rewrites.began = nil, false
}

package appendonly

import (
	"cmp"
	"context"

	"clusternode/internal/command/errtext"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
)

// OnlyCopy is a Received that becomes the base before it is loaded, so that the replica can free its old data first.
// One goroutine calls Write, Sync, Turn, Commit and End, in this order. End may follow any of them.
type OnlyCopy struct {
	rc    *Received
	ended bool
}

// ErrNoBaseNow means that the AOF is being turned on or off, or that a canceled rewrite has not ended yet.
const ErrNoBaseNow = errtext.Wording("the AOF cannot begin a new base now")

// ReceiveOnlyCopy begins a base. If aof-use-rdb-preamble or rdb-version asks for another format, a rewrite replaces
// it after the load.
func (a *AOF) ReceiveOnlyCopy(ctx context.Context) (*OnlyCopy, error) {
	rc := a.receive(ctx)
	if rc == nil {
		return nil, ErrNoBaseNow
	}
	return &OnlyCopy{rc: rc}, nil
}

func (c *OnlyCopy) Write(b []byte) (int, error) {
	if _, _ = c.rc.Write(b); c.rc.err != nil { // it only records its error
		return 0, c.rc.err
	}
	return len(b), nil
}

// Sync brings the complete RDB to the disk.
func (c *OnlyCopy) Sync() error {
	c.rc.finish()
	return c.rc.err
}

// Turn is AOF.Replaced for this base.
func (c *OnlyCopy) Turn(at snapshot.Start) { c.rc.r.a.Replaced(c.rc, at) }

// Commit makes the manifest name the base, and opens that for reading. After an error, a restart loads either the old
// files or the new ones.
func (c *OnlyCopy) Commit() (base vfs.File, err error) {
	r, a := c.rc.r, c.rc.r.a
	err = errtext.Wording("the AOF was turned off or moved")
	if r.cursor == nil {
		return nil, err
	}
	// Without the replication offset in the new increment, a restart would take the base for the oldest data.
	r.w.do(func() {
		r.w.flush()
		err = r.failure
		if r.from != 0 && r.w.unsynced {
			err = cmp.Or[error](err, errtext.Wording("the new incremental file of the AOF could not be synced"))
		}
	})
	c.ended = true
	defer a.receiving.Store(false)
	r.end = func(failure error) { err = failure }
	r.adopt(err)
	if err != nil {
		return nil, err
	}
	if !a.settings.preamble.True() || c.rc.tooNew() {
		a.RewriteStrayed()
	}
	err = errtext.ErrStopping
	r.w.do(func() { base, err = a.fs.Open(r.log.Path(r.log.Files()[0])) })
	return base, err
}

// End removes the base unless Commit was called.
func (c *OnlyCopy) End() {
	if !c.ended {
		c.rc.End()
	}
}

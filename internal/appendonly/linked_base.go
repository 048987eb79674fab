package appendonly

import (
	"time"

	"clusternode/aof"
	"clusternode/internal/snapshot"
	"clusternode/replication"
)

// An RDB file that exists anyway can be a base, by a link. That is a rewrite without a snapshot of its own.

func (a *AOF) newLinkedRewrite(w *Writer, at snapshot.Start) *aofRewrite {
	return &aofRewrite{
		a: a, w: w, log: w.l, linked: true, at: at, asked: time.Now(), wish: new(snapshot.Request),
		begun: make(chan struct{}),
	}
}

// beginLinkedRewrite is called under the gate when a save begins. It returns nil if the file cannot become the base.
// Otherwise call adoptFile or abandon.
func (a *AOF) beginLinkedRewrite(at snapshot.Start) *aofRewrite {
	w := a.Current()
	if w == nil || !a.HoldsReplies() || a.hollow.Load() {
		return nil
	}
	r := a.newLinkedRewrite(w, at)
	if !a.reserve(r) {
		return nil
	}
	r.turnWriter()
	return r
}

// adoptFile makes a synced RDB file the base.
func (r *aofRewrite) adoptFile(path string) (err error) {
	r.end = func(failure error) { err = failure }
	r.base, err = r.log.LinkBase(path)
	r.adopt(err)
	return err
}

func (r *aofRewrite) abandon() { r.adopt(snapshot.ErrCanceled) }

// switchOnAfter runs a writer whose base is the RDB file at path, and whose first increment begins at from. If the file
// cannot be linked, the writer requests a base. The caller holds the gate.
func (a *AOF) switchOnAfter(log *aof.Log, path string, from *replication.Cursor) {
	base, err := log.LinkBase(path)
	if err != nil {
		from.Close()
		a.switchOn(log)
		return
	}
	id := a.repl.Identity()
	w := a.newAOFWriter(log, nil)
	w.asked = true
	r := a.newLinkedRewrite(w, snapshot.Start{ID: id.ID, Offset: from.Offset(), DB: max(a.repl.Stream.DB(), 0)})
	r.fresh, r.cursor, r.base = true, from, base
	if id.Second == from.Offset()+1 {
		r.writtenID = id.ID2
	}
	a.reserve(r) // there is no other
	w.turns.Store(r)
	a.runAOF(w)
	r.adopt(nil)
}

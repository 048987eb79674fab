package replica

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"clusternode/internal/appendonly"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/keyspace"
	"clusternode/rdb"
	"clusternode/replication"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// A full resynchronization. The primary's RDB is loaded beside the data that is
// served, which it replaces in one moment together with the identity and offset
// that belong to it; a payload that is cut off or damaged changes nothing.
//
// Redis gives the old data up before it loads, unless repl-diskless-load is
// swapdb. Here the file that comes to disk is checked as it comes, to the last
// byte and its checksum. Then the old data goes too, so that both are never in
// memory at once, and LOADING is answered; what can still fail is memory. A node
// without data loads what comes at once, and writes the file meanwhile. A
// synchronous replica must keep a complete copy, see sync_replace.go.

// ErrHalted ends the work of a follower that was told to stop.
var ErrHalted = errors.New("the node no longer replicates this primary")

// sync does a full resynchronization.
func (f *follower) sync(wire *replication.Wire, a replication.Answer) error {
	l := f.link
	if err := f.admitSnapshot(a); err != nil {
		return err
	}
	if l.beforeFullSync != nil {
		l.beforeFullSync(f.ctx)
	}
	p, err := wire.Payload()
	if err != nil {
		return err
	}
	if a.Kind == replication.AnswerSync { // it has no name for its history
		a.ID, a.Offset = replstate.RandomID(), 0
	}
	in := &payloadReader{p: p, ahead: bufio.NewReaderSize(p, payloadHead), link: l}
	in.begin()
	f.enter(Sync)
	direct, async := l.loadsDirectly(a.ID)
	switch {
	case direct:
		f.log(p.Line("to parser"))
		return f.syncDirectly(wire, in, in, a, async)
	case l.ks.Empty():
		f.log(p.Line("to disk"))
		return f.syncAndKeep(wire, in, a)
	case l.node.Synchronous(): // if the primary fails now, this may be the only copy of committed writes
		return f.syncKeepingData(wire, in, a)
	}
	f.log(p.Line("to disk"))
	return f.syncOverFile(wire, in, a)
}

// loadsDirectly decides by repl-diskless-load whether a payload is loaded as it
// comes. async: the old data is served meanwhile, because it is an older state of
// the same history; else it must not be read any more, and is there only to be
// kept if the load fails.
func (l *Link) loadsDirectly(id string) (direct, async bool) {
	switch l.cfg.String("repl-diskless-load") {
	case "swapdb":
		return true, l.repl.Identity().ID == id
	case "on-empty-db":
		return l.ks.Empty(), false
	}
	return false, false
}

// payloadReader counts what is read of a payload.
type payloadReader struct {
	p     *replication.Payload
	ahead *bufio.Reader // reads p
	link  *Link
}

// payloadHead is more than the auxiliary fields up to used-mem take.
const payloadHead = 256

// usedMemory returns the primary's used_memory, or 0 if the RDB does not say. Call it before Read.
func (r *payloadReader) usedMemory() (int64, error) {
	head, err := r.ahead.Peek(payloadHead)
	if err == io.EOF {
		err = nil
	}
	return snapshot.UsedMemoryOf(head), err
}

func (r *payloadReader) begin() {
	t := &r.link.sync
	t.size.Store(r.p.Size)
	t.read.Store(0)
	t.heard.Store(r.link.sinceStart())
}

func (r *payloadReader) Read(b []byte) (int, error) {
	n, err := r.ahead.Read(b)
	t := &r.link.sync
	t.read.Store(r.p.Offset())
	t.heard.Store(r.link.sinceStart())
	return n, err
}

// ended reads to the end of the payload, which the RDB in it has reached.
func (r *payloadReader) ended() error {
	n, err := io.Copy(io.Discard, r)
	if err == nil && n > 0 {
		err = fmt.Errorf("%d unexpected bytes after the end of the RDB", n)
	}
	return err
}

// syncFailed is the error of a payload that did not come or could not be loaded.
func syncFailed(from string, err error) error {
	var told errtext.Wording
	switch {
	case errors.As(err, &told): // of the file, and not of what came
		return told
	case timedOut(err):
		return errtext.Wording("Timeout receiving bulk data from MASTER... If the problem persists try to set the 'repl-timeout' parameter in redis.conf to a larger value.")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errtext.Phrase("I/O error trying to sync with MASTER: connection lost: %v", err)
	}
	failed := errtext.Phrase("Failed trying to load the MASTER synchronization DB from %s, check server logs. Cause: %v", from, err)
	if rdb.IsUnsupported(err) {
		return unsupportedData{failed}
	}
	return failed
}

// syncDirectly loads the payload as it comes. r reads from in.
func (f *follower) syncDirectly(
	wire *replication.Wire, in *payloadReader, r io.Reader, a replication.Answer, async bool,
) error {
	defer f.keepAwake(wire)()
	f.link.log.Notice("MASTER <-> REPLICA sync: Loading DB in memory")
	err := f.load(r, f.link.snaps.StartLoading(async, in.p.Size), a, "socket", false, in.ended)
	if err == nil && f.link.cfg.Bool("cluster-enabled") {
		f.link.snaps.MarkFileOutdated()
	}
	return err
}

// load reads an RDB and puts it in the place of the data. whole, which may be nil,
// tells at the end whether it is all. kept says that the RDB is the node's RDB file by then.
func (f *follower) load(
	r io.Reader, loading *snapshot.Loading, a replication.Answer, from string, kept bool, whole func() error,
) error {
	l := f.link
	file := l.aof
	if log := l.writeLog.StandIn(); log != nil && !kept && !l.cfg.Bool("appendonly") {
		file = log
	}
	var base *appendonly.Received
	activity.File(func() { base = file.Receive(f.ctx) })
	defer activity.File(base.End) // before the first acknowledgement, but clients need not wait for it
	defer loading.End()
	defer context.AfterFunc(f.ctx, func() { loading.Cancel(ErrHalted) })()
	if from == "disk" && !f.giveUpData() {
		return ErrHalted
	}
	st, result, err := l.snaps.Load(base.Tee(r), loading.Size, snapshot.LoadOptions{KeepExpired: true, Loading: loading, LowPriority: true})
	if err != nil {
		return syncFailed(from, err)
	}
	if len(result.Rest) > 0 {
		err = fmt.Errorf("%d unexpected bytes after the end of the RDB", len(result.Rest))
	} else if whole != nil {
		err = whole()
	}
	if err != nil {
		st.Discard()
		return syncFailed(from, err)
	}
	if from == "socket" {
		if err := f.beforeReplace(result.Keys, false); err != nil {
			st.Discard()
			return err
		}
	}
	if from == "socket" && l.cfg.String("repl-diskless-load") == "swapdb" {
		l.log.Notice("MASTER <-> REPLICA sync: Swapping active DB with loaded DB")
	}
	activity.File(base.Sync)
	f.origin = origin{dialect: result.Dialect}
	return f.adopt(st, &result, a, func() {
		at := snapshot.Start{Offset: a.Offset, ID: a.ID, DB: max(result.StreamDB, 0)}
		l.moveStream(at, replication.NewIdentity(a.ID))
		file.Replaced(base, at)
		if kept {
			activity.File(l.writeLog.Resynchronized)
		}
		l.repaired(l.rewrites())
	})
}

// giveUpData removes the old data before the new is loaded. It reports false if
// the follower is over.
func (f *follower) giveUpData() bool {
	l := f.link
	return f.flush(func() {
		l.resumes.Store(false)
		l.repl.Stream.Reset(l.repl.Stream.Offset())
		// Nobody can go on from here, should the new data not come.
		l.node.SetIdentity(replication.NewIdentity(replstate.RandomID()))
	})
}

// flush removes the data, calls also under the same gate, and frees the memory. It reports false if the follower is
// over.
func (f *follower) flush(also func()) bool {
	l := f.link
	empty := l.ks.Stage()
	l.log.Notice("MASTER <-> REPLICA sync: Flushing old data")
	done := f.during(func() {
		l.data.SetHollow(true)
		l.replaceData(empty)
		l.data.SetLibraries(nil)
		l.snaps.SetIndexes("")
		also()
	})
	if !done {
		empty.Discard()
		return false
	}
	l.ks.Collect()
	return true
}

// moveStream continues the node's stream at another position. The caller holds the gate.
func (l *Link) moveStream(at snapshot.Start, id replication.Identity) {
	l.repl.Stream.Reset(at.Offset)
	l.node.SetIdentity(id) // from that offset on
	l.repl.Stream.SetDB(at.DB)
	l.keepBacklog()
}

// adopt makes what was loaded the node's data, and calls also under the same gate.
func (f *follower) adopt(st *keyspace.Staged, result *snapshot.LoadResult, a replication.Answer, also func()) error {
	l := f.link
	var waited []core.ReadyKey
	if !f.during(func() {
		l.data.SetHollow(false)
		l.replaceData(st)
		l.repl.Replaced.Store(result.Differs)
		l.data.SetLibraries(result.Libraries)
		l.snaps.SetIndexes(result.Indexes)
		also()
		l.sync.completed.Add(1)
		l.resumes.Store(a.Kind != replication.AnswerSync)
		waited = l.waitedKeys()
		f.connected()
	}) {
		st.Discard()
		return ErrHalted
	}
	l.log.Notice("MASTER <-> REPLICA sync: Finished with success")
	l.data.ServeWaiting(waited)
	return nil
}

// replaceData puts other data in the place of all databases, and tells those who
// have copies. The replicas of the node have to begin anew. The world is stopped.
func (l *Link) replaceData(st *keyspace.Staged) {
	l.ks.Install(st)
	l.repl.Strayed.Store(false)
	l.repl.Replaced.Store(false)
	l.expiries.clear()
	l.verifier.DataReplaced()
	l.data.InvalidateTracking()
	l.node.DisconnectReplicas("the dataset is being replaced")
	l.snaps.RefuseJoins()
}

// waitedKeys lists the keys that clients wait for; the world is stopped.
func (l *Link) waitedKeys() (out []core.ReadyKey) {
	for db := range l.ks.AllDBs() {
		l.ks.EachWaited(db, func(slot slots.Slot, hash uint64, key string) {
			out = append(out, core.ReadyKey{DB: db, Slot: slot, Hash: hash, Key: key})
		})
	}
	return out
}

// keepAwake sends the primary a newline each second, so that it does not think the
// replica dead while that loads. The function that it returns ends it.
func (f *follower) keepAwake(wire *replication.Wire) (end func()) {
	stop := make(chan struct{})
	f.link.tasks.Go(func() {
		every := time.NewTicker(time.Second)
		defer every.Stop()
		for {
			select {
			case <-every.C:
				if _, err := wire.Write([]byte{'\n'}); err != nil {
					return
				}
			case <-stop:
				return
			}
		}
	})
	return func() { close(stop) }
}

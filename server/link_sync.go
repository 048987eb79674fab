package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"clusternode/command"
	"clusternode/internal/errtext"
	"clusternode/internal/snapshot"
	"clusternode/keyspace"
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
// without data loads what comes at once, and writes the file meanwhile.

var errHalted = errors.New("the node no longer replicates this primary")

// sync does a full resynchronization.
func (f *follower) sync(wire *replication.Wire, a replication.Answer) error {
	s := f.s
	p, err := wire.Payload()
	if err != nil {
		return err
	}
	if a.Kind == replication.AnswerSync { // it has no name for its history
		a.ID, a.Offset = replstate.RandomID(), 0
	}
	in := &payloadReader{p: p, s: s}
	in.begin()
	f.enter(linkSync)
	direct, async := s.loadsDirectly(a.ID)
	switch {
	case direct:
		f.log(p.Line("to parser"))
		return f.syncDirectly(wire, in, a, async)
	case s.holdsNothing():
		f.log(p.Line("to disk"))
		return f.syncAndKeep(wire, in, a)
	}
	f.log(p.Line("to disk"))
	return f.syncOverFile(wire, in, a)
}

// loadsDirectly decides by repl-diskless-load whether a payload is loaded as it
// comes. async: the old data is served meanwhile, because it is an older state of
// the same history; else it must not be read any more, and is there only to be
// kept if the load fails.
func (s *Server) loadsDirectly(id string) (direct, async bool) {
	switch s.cfg.String("repl-diskless-load") {
	case "swapdb":
		return true, s.repl.Identity().ID == id
	case "on-empty-db":
		return s.holdsNothing(), false
	}
	return false, false
}

// holdsNothing reports whether there are no keys.
func (s *Server) holdsNothing() bool {
	for db := range s.ks.Databases() {
		if s.ks.DBSize(db) > 0 {
			return false
		}
	}
	return true
}

// payloadReader counts what is read of a payload.
type payloadReader struct {
	p *replication.Payload
	s *Server
}

func (r *payloadReader) begin() {
	t := &r.s.link.sync
	t.size.Store(r.p.Size)
	t.read.Store(0)
	t.heard.Store(r.s.sinceStart())
}

func (r *payloadReader) Read(b []byte) (int, error) {
	n, err := r.p.Read(b)
	t := &r.s.link.sync
	t.read.Store(r.p.Offset())
	t.heard.Store(r.s.sinceStart())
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
	return errtext.Phrase("Failed trying to load the MASTER synchronization DB from %s, check server logs. Cause: %v", from, err)
}

// syncDirectly loads the payload as it comes.
func (f *follower) syncDirectly(wire *replication.Wire, in *payloadReader, a replication.Answer, async bool) error {
	defer f.keepAwake(wire)()
	f.s.log.Notice("MASTER <-> REPLICA sync: Loading DB in memory")
	return f.load(in, f.s.snaps.StartLoading(async, in.p.Size), a, "socket", in.ended)
}

// load reads an RDB and puts it in the place of the data. whole, which may be nil,
// tells at the end whether it is all.
func (f *follower) load(r io.Reader, l *snapshot.Loading, a replication.Answer, from string, whole func() error) error {
	s := f.s
	defer l.End()
	defer context.AfterFunc(f.ctx, func() { l.Cancel(errHalted) })()
	if from == "disk" && !f.giveUpData() {
		return errHalted
	}
	st, result, err := s.snaps.Load(r, l.Size, snapshot.LoadOptions{KeepExpired: true, Loading: l})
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
	if from == "socket" && s.cfg.String("repl-diskless-load") == "swapdb" {
		s.log.Notice("MASTER <-> REPLICA sync: Swapping active DB with loaded DB")
	}
	return f.adopt(st, &result, a)
}

// giveUpData removes the old data before the new is loaded. It reports false if
// the follower is over.
func (f *follower) giveUpData() bool {
	s := f.s
	empty := s.ks.Stage()
	s.log.Notice("MASTER <-> REPLICA sync: Flushing old data")
	done := f.during(func() {
		s.link.resumes.Store(false)
		s.aof.hollow.Store(true)
		s.replaceData(empty)
		s.functions.Set(nil)
		s.repl.Stream.Reset(s.repl.Stream.Offset())
		s.setIdentity(replication.NewIdentity(replstate.RandomID())) // nobody can go on from here, should the new data not come
	})
	if !done {
		empty.Discard()
	}
	return done
}

// adopt makes what was loaded the node's data.
func (f *follower) adopt(st *keyspace.Staged, result *snapshot.LoadResult, a replication.Answer) error {
	s := f.s
	var waited []command.ReadyKey
	if !f.during(func() {
		s.aof.hollow.Store(false)
		s.replaceData(st)
		s.functions.Set(result.Libraries)
		s.repl.Stream.Reset(a.Offset)
		s.setIdentity(replication.NewIdentity(a.ID)) // from that offset on
		s.repl.Stream.SetDB(max(result.StreamDB, 0))
		s.keepBacklog()
		s.link.resumes.Store(a.Kind != replication.AnswerSync)
		waited = s.waitedKeys()
		f.connected()
	}) {
		st.Discard()
		return errHalted
	}
	s.log.Notice("MASTER <-> REPLICA sync: Finished with success")
	s.serveWaiting(waited)
	return nil
}

// replaceData puts other data in the place of all databases, and tells those who
// have copies. The replicas of the node have to begin anew. The world is stopped.
func (s *Server) replaceData(st *keyspace.Staged) {
	s.ks.Install(st)
	s.repl.Strayed.Store(false)
	s.expiries.clear()
	s.trackingFlushed(nil, nil)
	s.primary.DisconnectReplicas("the dataset is being replaced")
	s.snaps.RefuseJoins()
}

// waitedKeys lists the keys that clients wait for; the world is stopped.
func (s *Server) waitedKeys() (out []command.ReadyKey) {
	for db := range s.ks.Databases() {
		s.ks.EachWaited(db, func(slot slots.Slot, hash uint64, key string) {
			out = append(out, command.ReadyKey{DB: db, Slot: slot, Hash: hash, Key: key})
		})
	}
	return out
}

// serveWaiting serves clients that wait for keys which new data may have.
func (s *Server) serveWaiting(keys []command.ReadyKey) {
	if len(keys) == 0 {
		return
	}
	w := s.pool.get()
	w.cx.Ready = append(w.cx.Ready, keys...)
	w.serveUnlocked(nil)
	s.pool.put(w)
}

// keepAwake sends the primary a newline each second, so that it does not think the
// replica dead while that loads. The function that it returns ends it.
func (f *follower) keepAwake(wire *replication.Wire) (end func()) {
	stop := make(chan struct{})
	f.s.tasks.Go(func() {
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

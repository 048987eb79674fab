package server

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/replication"
)

// At the start the dump file is loaded beside the empty databases, while clients
// are connected and get LOADING, and then takes their place. What it says of the
// stream lets replicas, or the node as a replica, go on where they were.

// loadAtStart loads what the node has kept; Start calls it before anybody is served. A
// file that cannot be loaded ends the node, and stays as it is.
func (s *Server) loadAtStart() {
	s.beginRecovery()
	s.snaps.SweepTemps()
	s.tasks.Go(func() { s.repl.link.Retained().Run(s.life.stopping) })
	defer s.snaps.AwaitSmallLoad(s.life.loaded, s.Err)
	if !s.cfg.Bool("appendonly") {
		s.loadDumpAtStart(nil)
		return
	}
	switch load, err := s.aof.Open(); {
	case err != nil:
		s.fail(err)
	case load.Empty():
		// Redis begins empty here, and then overwrites the dump file. Whoever has switched
		// the file on means to lose nothing.
		s.loadDumpAtStart(load.CreateBase)
	default:
		s.aof.writeLog.Discard("the node started with appendonly yes and ignored its write log")
		s.loadAOFAtStart(load, retained.AOF, nil)
	}
}

// loadDumpAtStart loads the dump file, if there is one, or the write log that supersedes it. before, which may be nil,
// does what has to be done between that and the first client.
func (s *Server) loadDumpAtStart(before func() error) {
	beginLoad := func() {
		if before != nil {
			return
		}
		s.aof.BeginLoad()
		before = func() error {
			s.repl.link.Retained().KeepUnloaded(retained.AOF, s.ks.Empty())
			s.aof.EndLoad()
			return nil
		}
	}
	switch load, err := s.aof.writeLog.Open(); {
	case err != nil:
		s.fail(err)
		return
	case load != nil:
		beginLoad()
		s.loadAOFAtStart(load, retained.ImportLog, before)
		return
	}
	path := s.cfg.Path("dbfilename")
	f, size, err := s.snaps.OpenFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && before == nil:
		s.repl.link.Retained().KeepUnloaded(retained.AOF, true)
		s.startServing(nil, nil)
	case errors.Is(err, fs.ErrNotExist):
		l := s.snaps.StartLoading(false, 0)
		s.tasks.Go(func() { s.loadedAtStart(l, before, nil) })
	case err != nil:
		s.fail(errtext.Phrase("Fatal error loading the DB: %v. Exiting.", config.Reason(err)))
	default:
		beginLoad()
		l := s.snaps.StartLoading(false, size)
		s.tasks.Go(func() {
			defer f.Close()
			s.repl.link.NoteFileAge(f)
			if s.recovering() || s.busReplica() {
				end, _ := snapshot.ReadHeader(f)
				l.SetEnd(end)
			}
			var loaded *replication.Cursor
			err := activity.FileErr(func() (err error) {
				loaded, err = s.loadDump(l, f)
				return err
			})
			if errors.Is(err, errtext.ErrStopping) {
				return
			}
			if err != nil {
				s.log.Warning("Error reading %s (the file is not changed): %v", filepath.Base(path), err)
				s.log.Warning("%s", errtext.DamagedDataRemedy)
				s.fail(snapshot.MarkIfDamaged(f, size,
					errtext.Wording("Fatal error loading the DB, check server logs. Exiting.")))
				return
			}
			osproc.DropCache(f)
			s.loadedAtStart(l, before, loaded)
		})
	}
}

// loadedAtStart lets clients in when the data is there. dump is as for appendonly.WriteLog.Start.
func (s *Server) loadedAtStart(l *snapshot.Loading, before func() error, dump *replication.Cursor) {
	if before != nil {
		if err := activity.FileErr(before); err != nil {
			s.fail(err)
			return
		}
	}
	s.startServing(l, dump)
}

// loadDump loads the file and makes it the node's data. It returns the argument of appendonly.WriteLog.Start.
func (s *Server) loadDump(l *snapshot.Loading, f io.Reader) (dump *replication.Cursor, err error) {
	dump = s.aof.writeLog.BeforeDump()
	replica := s.repl.Replica.Load() || s.busReplica()
	st, result, err := s.snaps.LoadAtStart(f, l, replica, s.propagateExpired)
	if err != nil {
		return nil, err
	}
	isBase := len(result.Rest) == 0 // in a base, further bytes would be commands
	s.ks.Gate(func() {
		s.ks.Install(st)
		s.scripting.functions.Set(result.Libraries)
		s.snaps.SetIndexes(result.Indexes)
		if s.discardForeignData(retained.RDB, s.cfg.String("dbfilename"), result.ReplID) {
			result, isBase = snapshot.LoadResult{}, false
		}
		err = s.afterLoad(&result)
	})
	if dump != nil && !isBase {
		dump.Close()
		dump = nil
	}
	return dump, err
}

// afterLoad continues replication where the loaded data ends, and checks that data. The caller holds the gate.
func (s *Server) afterLoad(r *snapshot.LoadResult) error {
	if r.Differs && r.ReplID != "" { // the data is not the result of that replication stream
		s.repl.Replaced.Store(true)
	}
	if !r.Differs {
		s.aof.CheckShutdownProof(snapshot.FileEnd{ID: r.ReplID, Offset: r.ReplOffset})
	}
	if s.recovering() && s.busReplica() { // it was replaced during the load, and can resume under the file's ID
		s.becomeReplica()
		s.judgeData()
	}
	if s.snaps.ResumeReplication(r) {
		s.repl.link.AllowResume()
	}
	s.noteAlone(0, nil, s.repl.Stream.Offset()) // replicas may lack what was loaded
	if err := s.checkLoadedDatabases(); err != nil {
		return err
	}
	return s.reconcileLoaded(r.ReplID)
}

// propagateExpired is for a key that the file has and that has expired meanwhile:
// replicas that go on from the file's place in the stream have it still.
func (s *Server) propagateExpired(db int, key []byte) {
	s.propagateRemoval(nil, db, key, keyspace.CauseExpired)
}

// startServing ends the load, which is nil if there was no file, and starts what needs the data.
// dump is as for appendonly.WriteLog.Start.
func (s *Server) startServing(load *snapshot.Loading, dump *replication.Cursor) {
	s.ks.Gate(func() { activity.File(func() { s.aof.writeLog.Start(dump) }) })
	s.compareLoaded()
	s.acceptEditedData()
	s.repl.archive.Resume() // before a client or the primary can change the data
	if load != nil {
		load.End()
	}
	if s.bus != nil {
		s.bus.AcceptPinning()
	}
	s.net.listeners.AnnounceReady()
	close(s.life.loaded)
	s.repl.link.Start()
	s.tasks.Go(func() {
		<-s.life.begun
		s.repl.archive.Run(s.life.stopping)
	})
	s.tasks.Go(s.repl.link.Retained().Loaded)
}

// acceptEditedData makes the data of an edited file authoritative, if the node is still a primary after restart recovery.
func (s *Server) acceptEditedData() {
	accept := func() {
		if !s.repl.Replica.Load() && !s.busReplica() {
			s.repl.link.AcceptEditedData()
		}
	}
	switch {
	case !s.repl.link.Edited():
	case !s.recovering():
		s.ks.Gate(accept)
	default:
		s.tasks.Go(func() {
			if s.awaitRecovery() {
				s.ks.Gate(accept)
			}
		})
	}
}

// Loaded is closed when the start's load is over and the node serves.
func (s *Server) Loaded() <-chan struct{} { return s.life.loaded }

// fail ends the node with an error. Until then clients get LOADING, and do not take it
// for one without data.
func (s *Server) fail(err error) {
	s.deny(denyLoading, true)
	s.life.failure.CompareAndSwap(nil, &err)
	go func() {
		<-s.life.begun
		s.Close()
	}()
}

// Err is why the node has ended by itself, nil if it was told to. It is known
// when Done is closed.
func (s *Server) Err() error {
	if e := s.life.failure.Load(); e != nil {
		return *e
	}
	return nil
}

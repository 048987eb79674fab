package server

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/errtext"
	"clusternode/internal/osproc"
	"clusternode/internal/snapshot"
	"clusternode/keyspace"
	"clusternode/slots"
)

// At the start the dump file is loaded beside the empty databases, while clients
// are connected and get LOADING, and then takes their place. What it says of the
// stream lets replicas, or the node as a replica, go on where they were.

// loadAtStart loads what the node has kept; Start calls it before anybody is served. A
// file that cannot be loaded ends the node, and stays as it is.
func (s *Server) loadAtStart() {
	s.beginRecovery()
	s.snaps.SweepTemps()
	defer s.snaps.AwaitSmallLoad(s.loaded, s.Err)
	if s.cfg.Bool("appendonly") {
		s.loadAOFAtStart()
		return
	}
	s.loadDumpAtStart(nil)
}

// loadDumpAtStart loads the dump file, if there is one. before, which may be nil, does
// what has to be done between that and the first client.
func (s *Server) loadDumpAtStart(before func() error) {
	path := s.cfg.Path("dbfilename")
	f, size, err := s.snaps.OpenFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && before == nil:
		s.startServing()
	case errors.Is(err, fs.ErrNotExist):
		l := s.snaps.StartLoading(false, 0)
		s.tasks.Go(func() { s.loadedAtStart(l, before) })
	case err != nil:
		s.fail(errtext.Phrase("Fatal error loading the DB: %v. Exiting.", config.Reason(err)))
	default:
		if before == nil {
			s.aof.BeginLoad()
			before = func() error { s.aof.EndLoad(); return nil }
		}
		l := s.snaps.StartLoading(false, size)
		s.tasks.Go(func() {
			defer f.Close()
			s.link.NoteFileAge(f)
			err := s.loadDump(l, f)
			if errors.Is(err, errtext.ErrStopping) {
				return
			}
			if err != nil {
				s.log.Warning("Error reading %s (the file is not changed): %v", filepath.Base(path), err)
				s.fail(errtext.Wording("Fatal error loading the DB, check server logs. Exiting."))
				return
			}
			osproc.DropCache(f)
			s.loadedAtStart(l, before)
		})
	}
}

// loadedAtStart lets clients in when the data is there.
func (s *Server) loadedAtStart(l *snapshot.Loading, before func() error) {
	if before != nil {
		if err := before(); err != nil {
			s.fail(err)
			return
		}
	}
	l.End()
	s.startServing()
}

// loadDump loads the file and makes it the node's data.
func (s *Server) loadDump(l *snapshot.Loading, f io.Reader) error {
	replica := s.repl.Replica.Load() || s.busReplica()
	st, result, err := s.snaps.LoadAtStart(f, l, replica, s.propagateExpired)
	if err != nil {
		return err
	}
	return s.afterLoad(&result, func() {
		s.ks.Install(st)
		s.functions.Set(result.Libraries)
	})
}

// afterLoad makes what was loaded the node's data: install runs with the world stopped,
// before and after which nobody sees half of it.
func (s *Server) afterLoad(r *snapshot.LoadResult, install func()) (err error) {
	var stray []slots.Slot
	s.ks.Gate(func() {
		if s.snaps.ResumeReplication(r) {
			s.link.AllowResume()
		}
		install()
		s.noteAlone(nil, s.repl.Stream.Offset()) // replicas may lack what was loaded
		if err = s.checkLoadedDatabases(); err == nil && s.bus != nil && !s.busReplica() && !s.bus.Joins() {
			stray = s.straySlots()
		}
	})
	if err != nil {
		return err
	}
	return s.adoptSlots(stray)
}

// propagateExpired is for a key that the file has and that has expired meanwhile:
// replicas that go on from the file's place in the stream have it still.
func (s *Server) propagateExpired(db int, key []byte) {
	s.propagateRemoval(nil, db, key, keyspace.CauseExpired)
}

// straySlots are the slots that have keys and are not the node's; the world is
// stopped.
func (s *Server) straySlots() (list []slots.Slot) {
	t, hidden := s.table.Load(), s.bus.node.View().Hidden
	for slot := range slots.Slot(slots.Count) {
		if hidden != nil && hidden.Has(slot) {
			continue // its keys are about to be deleted
		}
		if s.ks.SlotSize(slot) > 0 && t.Owner(slot) != t.Myself() && t.Importing(slot) == slots.NoNode {
			list = append(list, slot)
		}
	}
	return list
}

// adoptSlots makes the node responsible for slots that it has keys of: one that
// nobody has becomes its own, one that another node has is being imported.
func (s *Server) adoptSlots(list []slots.Slot) error {
	for _, slot := range list {
		err := s.bus.node.Do(func(m *cluster.Machine, now time.Duration) error {
			t := s.table.Load()
			owner := t.Owner(slot)
			if owner == slots.NoNode {
				s.log.Notice("I have keys for unassigned slot %d. Taking responsibility for it.", slot)
				return m.AddSlots(now, []slots.Range{{First: slot, Last: slot}})
			}
			s.log.Notice("I have keys for slot %d, but the slot is assigned to another node. Setting it to importing state.", slot)
			return m.SetSlotImporting(now, slot, t.Node(owner).ID, 0)
		})
		if err != nil {
			return fmt.Errorf("slot %d: %w", slot, err)
		}
	}
	return nil
}

// startServing tells that the node serves, and begins what needs data.
func (s *Server) startServing() {
	s.listeners.AnnounceReady()
	close(s.loaded)
	s.link.Start()
}

// Loaded is closed when the start's load is over and the node serves.
func (s *Server) Loaded() <-chan struct{} { return s.loaded }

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

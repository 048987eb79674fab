package server

import (
	"errors"
	"io/fs"

	"clusternode/aof"
	"clusternode/command"
	"clusternode/internal/errtext"
)

var _ command.Debugger = (*Server)(nil)

// DebugLog implements command.Debugger.
func (s *Server) DebugLog(message string) { s.log.Warning("DEBUG LOG: %s", message) }

// PauseCron implements command.Debugger. It pauses active expiry, save rules, automatic AOF
// rewrites, client timeouts, and the pings and timeouts of replicas. The cluster bus keeps running,
// because a primary without heartbeats would lose its lease and stop serving.
func (s *Server) PauseCron(paused bool) {
	s.cronPaused.Store(paused)
	s.judgeExpiry()
}

// FeedReplicas implements command.Debugger.
func (s *Server) FeedReplicas(command []byte) error {
	if s.aof.current() != nil {
		// The AOF is written from the replication stream, and would not load with an unknown command.
		return errors.New("DEBUG REPLICATE requires appendonly no, because the command would also be written to the AOF")
	}
	if s.feedsReplicas() {
		s.repl.Stream.Append(-1, -1, command)
		s.repl.Stream.Wake()
	}
	return nil
}

// ChangeReplicationID implements command.Debugger.
func (s *Server) ChangeReplicationID() {
	s.log.Notice("Changing replication IDs after receiving DEBUG change-repl-id")
	s.primary.NewID()
}

// LoadAOF implements command.Files.
func (d dumpFiles) LoadAOF() error {
	if err := d.s.reloadAOF(); err != nil {
		d.s.log.Warning("DEBUG LOADAOF failed: %v", err)
		return errtext.Wording("Error trying to load the AOF files, check server logs.")
	}
	d.s.log.Notice("Append Only File loaded by DEBUG LOADAOF")
	return nil
}

// reloadAOF replaces the dataset with the contents of the AOF, whether appendonly is on or off.
func (s *Server) reloadAOF() (err error) {
	w := s.aof.current()
	if w != nil {
		<-w.based()
	}
	s.aof.switching.Lock()
	idle := w == s.aof.current() && s.snaps.CurrentLoad() == nil && s.aof.starting.CompareAndSwap(false, true)
	s.aof.switching.Unlock()
	if !idle {
		return errors.New("the dataset is already being loaded, or appendonly has just changed")
	}
	defer s.startedAOF()
	l, size := &aofLoad{s: s}, s.aof.size.Load()
	if w == nil {
		if l.log, err = s.openIdleAOF(); err != nil {
			return err
		}
		size = l.log.Size()
	}
	l.view = s.snaps.StartLoading(false, size) // clients cannot write from here on
	defer l.view.End()
	defer s.replayed()
	s.ks.Gate(func() {
		s.ks.Install(s.ks.Stage())
		s.functions.Set(nil)
		s.trackingFlushed(nil, nil)
	})
	if w == nil {
		err = l.files()
	} else if !w.do(func() { w.flush(); l.log = w.l; err = l.files() }) {
		err = errtext.ErrStopping
	}
	if err == nil {
		s.ks.Gate(s.snaps.MarkSaved)
	}
	return err
}

// openIdleAOF opens the files of an AOF that is off.
func (s *Server) openIdleAOF() (*aof.Log, error) {
	s.aof.mu.Lock()
	rewriting := s.aof.rewrites.run != nil
	s.aof.mu.Unlock()
	if rewriting {
		return nil, errors.New("an AOF rewrite is in progress")
	}
	errNone := errors.New("there is no append only file")
	if _, err := s.fs.List(s.aofDir()); errors.Is(err, fs.ErrNotExist) {
		if _, err := s.fs.Size(s.cfg.Path("appendfilename")); err != nil {
			return nil, errNone // without creating the directory
		}
	}
	log, err := s.openAOF()
	if err == nil && len(log.Files()) == 0 {
		return nil, errNone
	}
	return log, err
}

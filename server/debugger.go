package server

import (
	"errors"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/activity"
)

// DebugLog implements debugcmd.Debugger.
func (s *Server) DebugLog(message string) { s.log.Warning("DEBUG LOG: %s", message) }

// PauseCron implements debugcmd.Debugger. It pauses active expiry, save rules, automatic AOF
// rewrites, client timeouts, and the pings and timeouts of replicas. The cluster bus keeps running,
// because a primary without heartbeats would lose its lease and stop serving.
func (s *Server) PauseCron(paused bool) {
	s.life.cronPaused.Store(paused)
	s.judgeExpiry()
}

// FeedReplicas implements debugcmd.Debugger.
func (s *Server) FeedReplicas(command []byte) error {
	if s.aof.Current() != nil || s.aof.writeLog.On() {
		// The AOF is written from the replication stream, and would not load with an unknown command.
		return errors.New("DEBUG REPLICATE requires appendonly no, because the command would also be written to the AOF")
	}
	if s.repl.feedsReplicas() {
		s.repl.Stream.Append(-1, -1, command)
		s.repl.Stream.Wake()
	}
	return nil
}

// ChangeReplicationID implements debugcmd.Debugger.
func (s *Server) ChangeReplicationID() {
	s.log.Notice("Changing replication IDs after receiving DEBUG change-repl-id")
	s.repl.primary.NewID()
}

// LoadAOF implements core.Files.
func (d dumpFiles) LoadAOF() error {
	if err := activity.FileErr(d.s.reloadAOF); err != nil {
		d.s.log.Warning("DEBUG LOADAOF failed: %v", err)
		return errtext.Wording("Error trying to load the AOF files, check server logs.")
	}
	d.s.log.Notice("Append Only File loaded by DEBUG LOADAOF")
	return nil
}

// reloadAOF replaces the dataset with the contents of the AOF, whether appendonly is on or off.
func (s *Server) reloadAOF() error {
	load, err := s.aof.Reload()
	if err != nil {
		return err
	}
	defer s.aof.EndLoad()
	if s.bus != nil {
		// The deletion of a lost slot would miss the keys that are not loaded yet. One that is running may need a snapshot.
		s.bus.lost.working.Lock()
		defer s.bus.lost.working.Unlock()
	}
	resumeSnapshots := s.snaps.Postpone() // a replica or the target of a migration would get too few keys
	defer resumeSnapshots()
	l := &aofLoad{s: s, load: load, view: s.snaps.StartLoading(false, load.Size())} // clients cannot write from here on
	defer l.view.End()
	defer s.replayed()
	defer s.repl.archive.DataReplaced()
	s.ks.Gate(func() {
		s.ks.Install(s.ks.Stage())
		s.scripting.functions.Set(nil)
		s.snaps.SetIndexes("")
		s.tracking.InvalidateAll(nil)
		s.aof.writeLog.Reset("") // its base waits for the end of the load
	})
	if err = l.files(); err == nil {
		s.ks.Gate(s.snaps.MarkSaved)
	}
	return err
}

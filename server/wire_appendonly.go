package server

import (
	"errors"
	"sync/atomic"
	"time"

	"clusternode/internal/appendonly"
	"clusternode/internal/command/core"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/snapshot"
	"clusternode/resp"
)

// appendOnly is the node's append-only file, and what command execution keeps about it.
type appendOnly struct {
	appendonly.AOF
	writeLog appendonly.WriteLog

	refusal atomic.Pointer[string] // of writes while denyAppend is set
	// untried: the file has been unwritable since the start, and no write was refused yet. As in Redis, PING still succeeds.
	untried atomic.Bool
	// replays: the file is loaded, and a later command may make a key live on.
	replays atomic.Bool
	// loaded: the node has started from a log, and not from its RDB file. It is constant once the node serves.
	loaded bool
	// unplaced is cluster.Data.Unplaced.
	unplaced atomic.Bool
}

// importFiles is what CLUSTER SETSLOT asserts of core.Files, and what an atomic migration needs, to keep imported
// keys on disk.
type importFiles interface {
	BeginImport(wait bool) (release func(), err error)
	AwaitSync(end time.Time) bool
}

func (a *appendOnly) BeginImport(wait bool) (func(), error) { return a.writeLog.BeginImport(wait) }

// These methods of the AOF also apply to the write log, and those of the reply barrier to the default log.

func (a *appendOnly) HoldsReplies() bool {
	log := a.writeLog.StandIn()
	return a.AOF.HoldsReplies() || log != nil && log.HoldsReplies()
}

func (a *appendOnly) Strict() bool {
	log := a.writeLog.StandIn()
	return a.AOF.Strict() || log != nil && log.Strict()
}

func (a *appendOnly) ClearedOffset() int64 {
	if log := a.writeLog.StandIn(); log != nil {
		return min(a.AOF.ClearedOffset(), log.ClearedOffset())
	}
	return a.AOF.ClearedOffset()
}

func (a *appendOnly) StalledFor(now int64) int64 {
	if log := a.writeLog.StandIn(); log != nil {
		return max(a.AOF.StalledFor(now), log.StalledFor(now))
	}
	return a.AOF.StalledFor(now)
}

func (a *appendOnly) Covers(offset int64) bool {
	log := a.writeLog.StandIn()
	return a.AOF.Covers(offset) && (log == nil || log.Covers(offset))
}

func (a *appendOnly) SavePosition() bool {
	log := a.writeLog.StandIn()
	return a.AOF.SavePosition() && (log == nil || log.SavePosition())
}

// WriteHere is appendonly.Writer.WriteHere for the file that replies wait for.
func (a *appendOnly) WriteHere() {
	file := &a.AOF
	if log := a.writeLog.StandIn(); log != nil {
		file = log
	}
	if w := file.Current(); w != nil {
		w.WriteHere()
	}
}

func (a *appendOnly) AwaitSync(end time.Time) bool {
	return a.AOF.AwaitSync(end) && a.writeLog.AwaitSync(end)
}

func (a *appendOnly) RequestSync() int64 {
	a.writeLog.RequestSync()
	return a.AOF.RequestSync()
}

func (a *appendOnly) DiskWait() time.Duration { return max(a.AOF.DiskWait(), a.writeLog.DiskWait()) }

func (a *appendOnly) Rename(id string, offset int64) {
	a.AOF.Rename(id, offset)
	a.writeLog.Rename(id, offset)
}

func (a *appendOnly) SetHollow(hollow bool) {
	a.AOF.SetHollow(hollow)
	a.writeLog.SetHollow(hollow)
}

func (a *appendOnly) RewriteStrayed() {
	a.AOF.RewriteStrayed()
	a.writeLog.RewriteStrayed()
}

func (a *appendOnly) Close() {
	a.AOF.Close()
	a.writeLog.Close()
	a.CloseProof()
}

// bindAOF connects the append-only file with the node.
func (s *Server) bindAOF() {
	o := appendonly.Options{
		Config: s.cfg, Log: s.log, FS: s.fs, Repl: &s.repl.State, Snapshots: s.snaps, Latency: &s.obs.latency, Host: aofHost{snapshotHost{s}},
		Archive: s.repl.archive, Awaited: &s.barrier.awaited, FlushSleep: &s.env.Debug.AOFFlushSleep, Tasks: &s.tasks, Stopping: s.life.stopping,
		Promised: s.repl.link.Promised,
	}
	if s.repl.Clustered {
		o.ProofPath = s.cfg.Path("cluster-config-file") + ".proof"
	} else {
		o.Clearing = s.repl.lost.Logged
	}
	s.aof.Init(o)
	s.aof.writeLog.Init(appendonly.WriteLogOptions{
		Options: o,
		AOF:     &s.aof.AOF,
		Changes: s.changesNow,
		Retain:  func(d retained.Data) { s.repl.link.Retained().Keep(d) },
		Importing: func() bool {
			if s.bus == nil {
				return false
			}
			v := s.bus.node.View()
			importing, _ := v.OpenSlots()
			return !v.IsReplica() && (v.Incoming != nil || !importing.Empty())
		},
	})
}

// proveShutdown records where a node that has shut down has ended. Its link and its event loops have stopped.
func (s *Server) proveShutdown() {
	if s.life.leaving.exiting() && s.life.isLoaded() && denial(s.denials.Load())&denyLoading == 0 {
		offset := max(s.repl.link.Promised(), s.repl.Stream.Offset())
		s.aof.ProveShutdown(snapshot.FileEnd{ID: s.persistedReplicationID(), Offset: offset})
	}
}

// aofHost implements appendonly.Host. It shares the questions about the node's state with snapshotHost.
type aofHost struct{ snapshotHost }

func (h aofHost) Advanced()       { h.s.barrier.advanced() }
func (h aofHost) Synced()         { h.s.repl.primary.AOFAdvanced() }
func (h aofHost) Disabled()       { h.s.failLocalAOFWaits() }
func (h aofHost) Clustered() bool { return h.s.bus != nil }

func (h aofHost) RefuseWrites(why error) {
	if why != nil {
		text := resp.MisconfAOF(why.Error())
		h.s.aof.refusal.Store(&text)
		h.s.aof.untried.Store(!h.s.life.isLoaded())
	}
	h.s.deny(denyAppend, why != nil)
}

// throttleForAOF lets clients that write wait while the file cannot keep its promise. The write log makes no
// promise to them, and loses its place in the stream instead.
func (s *Server) throttleForAOF() {
	s.aof.writeLog.LimitLag()
	s.aof.Throttle(func(on bool) {
		if on {
			s.pause.Hold(pausing.ForDisk)
		} else {
			s.pause.Release(pausing.ForDisk)
		}
	})
}

// handleBgrewriteaof is BGREWRITEAOF.
func (s *Server) handleBgrewriteaof(x *core.Ctx) {
	switch started, err := s.aof.RewriteCommand(x.C.Has(core.ClientInExec)); {
	case errors.Is(err, appendonly.ErrRewriteRunning):
		x.W.Error("ERR Background append only file rewriting already in progress")
	case err == nil && !started:
		x.W.SimpleString("Background append only file rewriting scheduled")
	case err != nil:
		x.W.Error("ERR Can't execute an AOF background rewriting. Please check the server logs for more information.")
	default:
		x.W.SimpleString("Background append only file rewriting started")
	}
}

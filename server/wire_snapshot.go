package server

import (
	debugcmd "clusternode/internal/command/debug"
	"clusternode/internal/observe/info"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
)

// newSnapshots creates the service that takes snapshots, and saves and loads RDB files.
func (s *Server) newSnapshots() *snapshot.Service {
	return snapshot.New(snapshot.Options{
		Keyspace: s.ks, Config: s.cfg, Log: s.log, FS: s.fs, Repl: &s.repl.State, Settings: &s.env.Settings, Debug: &s.env.Debug,
		Host: snapshotHost{s}, Tasks: &s.tasks, Stopping: s.life.stopping, Started: s.start.time, TenantPolicy: s.env.TenantPolicy,
		Persisted: s.search.Indexer.Save, Replica: &s.repl.link, Successor: &s.aof.writeLog, Fail: s.fail,
		Install: s.repl.lost.InstallDump,
	})
}

// snapshotHost implements snapshot.Host.
type snapshotHost struct{ s *Server }

func (h snapshotHost) Changes() int64                  { return h.s.changesUnderGate() }
func (h snapshotHost) PublishedChanges() int64         { return h.s.changesNow() }
func (h snapshotHost) PersistedReplicationID() string  { return h.s.persistedReplicationID() }
func (h snapshotHost) Recovering() bool                { return h.s.recovering() }
func (h snapshotHost) UsedMemory() int64               { return h.s.usedMemory() }
func (h snapshotHost) EventLoops() int                 { return len(h.s.loops) }
func (h snapshotHost) Functions() *script.Registry     { return h.s.scripting.functions.Load() }
func (h snapshotHost) SetFunctions(r *script.Registry) { h.s.scripting.functions.Store(r) }
func (h snapshotHost) CacheScript(body []byte)         { h.s.cacheStoredScript(body) }
func (h snapshotHost) RefuseWrites(on bool)            { h.s.deny(denyDisk, on) }

func (h snapshotHost) Load() snapshot.ClientLoad {
	rates := &h.s.rates
	return snapshot.ClientLoad{Commands: rates.Commands.Recent(recentTicks), KeyUses: rates.KeyUses.Recent(recentTicks)}
}

func (h snapshotHost) LoadLibrary(code []byte) script.StoredLibrary {
	return h.s.scripting.functions.LoadStored(code)
}

func (h snapshotHost) RefuseLoading(async, on bool) {
	if async {
		h.s.deny(denyAsyncLoading, on)
	} else {
		h.s.deny(denyLoading, on)
	}
}

func (h snapshotHost) RefusesLoading() bool {
	return h.s.denials.Load()&uint32(denyLoading|denyAsyncLoading) != 0
}

// dumpFiles implements core.Files: the dump file is written and read with the
// world stopped.
type dumpFiles struct {
	s *Server
	debugcmd.ReplacementWatcher
	importFiles
}

func (d dumpFiles) Save() error {
	defer d.s.life.watchdog.FileIO()()
	return d.s.snaps.SaveUnderGate()
}

func (d dumpFiles) Reload(flush, merge bool) error {
	defer d.s.life.watchdog.FileIO()()
	err := d.s.snaps.Reload(flush, merge)
	switch {
	case !flush: // some keys may have been added even before an error
		d.s.aof.writeLog.Reset("")
	case err == nil:
		d.s.aof.writeLog.Reloaded()
	}
	return err
}

// changesNow is how many changes there were, as the workers published it last.
func (s *Server) changesNow() int64 {
	var t info.Totals
	s.addPublished(&t, new(clientUsage))
	return t.Keys.Dirty
}

// changesUnderGate is how many changes there were; the world is stopped.
func (s *Server) changesUnderGate() (n int64) {
	for _, l := range s.loops {
		n += l.worker().meter.keys.Dirty
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	n += s.pool.counted.Keys.Dirty
	for _, w := range s.pool.all {
		n += w.meter.keys.Dirty // not yet given back
	}
	return n
}

// replicationID is the id of the stream's history.
func (s *Server) replicationID() string { return s.repl.Identity().ID }

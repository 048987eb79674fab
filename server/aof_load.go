package server

import (
	"errors"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"clusternode/aof"
	"clusternode/internal/appendonly"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/observe/activity"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/resp"
)

// At the start the append-only file comes before the dump file: the base is loaded as
// any RDB, and then the increments are run by an applier, as if a primary sent them.
// Clients get LOADING meanwhile. What cannot be loaded ends the node.

// aofLoad is one load. It implements appendonly.Dataset.
type aofLoad struct {
	s      *Server
	load   *appendonly.Load
	format retained.Format
	view   *snapshot.Loading
	db     int // database at the end of the last file

	differs bool // as snapshot.LoadResult.Differs, of the base

	foreign snapshot.LoadResult // of the base, if another server has written the files
	marked  bool                // they have JSON commands of Redis or Valkey
}

// loadAOFAtStart loads the files of the AOF or the write log, and lets the node write on. before is as for
// loadDumpAtStart.
func (s *Server) loadAOFAtStart(load *appendonly.Load, format retained.Format, before func() error) {
	l := &aofLoad{s: s, load: load, format: format, view: s.snaps.StartLoading(false, load.Size())}
	s.tasks.Go(func() {
		err := activity.FileErr(l.run)
		switch {
		case errors.Is(err, errtext.ErrStopping):
		case err != nil:
			s.fail(err)
		default:
			s.loadedAtStart(l.view, before, nil)
		}
	})
}

// run loads all files and begins to write.
func (l *aofLoad) run() error {
	began := time.Now()
	if err := l.files(); err != nil {
		return err
	}
	l.s.log.Notice("DB loaded from append only file: %.3f seconds", time.Since(began).Seconds())
	return l.serve()
}

// files loads them one after the other.
func (l *aofLoad) files() error {
	if l.s.recovering() || l.s.busReplica() {
		l.view.SetEnd(l.load.End())
	}
	l.s.aof.replays.Store(true)
	l.s.judgeExpiry()
	return l.load.Read(l)
}

// serve makes what was loaded the data that is served.
func (l *aofLoad) serve() error {
	s := l.s
	place, foreign := l.load.Place(), false
	if s.ks.Gate(func() { foreign = s.discardForeignData(l.format, "the AOF", place.ID) }); foreign {
		s.replayed()
		return l.load.CreateBase()
	}
	s.aof.loaded = true
	s.aof.unplaced.Store(l.load.Sealed() && place.ID == "")
	s.repl.link.Retained().KeepUnloaded(retained.RDB, s.ks.Empty())
	if l.load.Edited() {
		s.repl.link.NoteEdited()
	}
	if l.marked {
		return l.serveRewritten()
	}
	err := l.load.Continue()
	if err != nil {
		return err
	}
	if place.ID != "" && !s.repl.Replica.Load() && !s.busReplica() {
		s.repl.Stream.Begin(s.cfg.Int("repl-backlog-size")) // replicas go on from there
	}
	s.ks.Gate(func() {
		err = s.afterLoad(&snapshot.LoadResult{ReplID: place.ID, ReplOffset: place.Offset, StreamDB: l.db, Differs: l.differs})
		if l.format == retained.AOF { // the RDB file lacks what a write log has replayed
			s.snaps.MarkSaved()
		}
		l.load.Attach()
	})
	s.replayed()
	s.ks.Gate(s.resetStat)
	l.load.Start()
	return err
}

// serveRewritten replaces files that have the JSON commands of Redis or Valkey. If the node appended to them, the
// next load would take those commands for its own.
func (l *aofLoad) serveRewritten() (err error) {
	s := l.s
	s.ks.Gate(func() {
		err = s.afterLoad(&snapshot.LoadResult{StreamDB: l.db})
		s.snaps.MarkSaved()
		s.resetStat()
	})
	if err != nil {
		return err
	}
	s.replayed()
	return l.load.CreateBase()
}

// replayed lets keys expire again.
func (s *Server) replayed() {
	s.aof.replays.Store(false)
	s.judgeExpiry()
}

// Opened implements appendonly.Dataset.
func (l *aofLoad) Opened(f vfs.File) {
	if !l.s.life.isLoaded() {
		l.s.repl.link.NoteFileAge(f)
	}
}

// LoadRDB implements appendonly.Dataset.
func (l *aofLoad) LoadRDB(in io.Reader, size int64) (rest []byte, err error) {
	st, result, err := l.s.snaps.Load(in, size, snapshot.LoadOptions{KeepExpired: true, Loading: l.view})
	if err != nil {
		return nil, err
	}
	l.s.ks.Gate(func() {
		l.s.ks.Install(st)
		l.s.scripting.functions.Set(result.Libraries)
		l.s.snaps.SetIndexes(result.Indexes)
	})
	l.differs = result.Differs
	if !l.load.Sealed() {
		l.foreign = result
	}
	return result.Rest, nil
}

// Replay implements appendonly.Dataset.
func (l *aofLoad) Replay(f aof.File, r *aof.Reader, read int64) error {
	a := l.s.newFileApplier()
	defer a.Close()
	a.SetDialect(l.foreign.Dialect)
	a.newer = l.foreign.Dialect != dialect.Original
	if l.load.Foreign() {
		a.SetForeign()
	}
	var commands []byte
	var compressor replayCompressor
	for {
		var err error
		if commands, err = r.Next(commands[:0]); err != nil {
			l.db = a.k.DB
			l.marked = l.marked || a.Marked()
			return err
		}
		if f.Kind == aof.KindBase && snapshot.CommandsDiffer(commands) {
			l.differs = true
		}
		if err := a.replay(commands); err != nil {
			return err
		}
		compressor.keepUp(l.s)
		if a.unknown != "" {
			return errtext.Phrase("Unknown command '%s' reading the append only file %s", a.unknown, f.Name)
		}
		if a.otherSlot {
			return errtext.Phrase("The append only file %s was written with another cluster-pinned-from: restore the previous value", f.Name)
		}
		if a.noDB {
			return errtext.Phrase("The append only file %s uses more than %d databases: raise cluster-databases", f.Name, l.s.env.ClusterDatabases)
		}
		if a.refused != "" {
			return errtext.Phrase("In the append only file %s, %s. Run BGREWRITEAOF on the server that wrote it, or "+
				"remove the command from the file", f.Name, a.refused)
		}
		if stop := l.view.Advance(read + r.Offset()); stop != nil {
			return stop
		}
	}
}

// newFileApplier makes an applier for the commands of a file. No client can see it.
func (s *Server) newFileApplier() *applier {
	nc, other := net.Pipe() // nothing is ever sent
	other.Close()
	k := s.newApplierConn(nc, "", "", 0)
	s.clients.byID.remove(k.ID)
	return &applier{Input: s.repl.link.NewFileInput(), s: s, k: k}
}

// failedInFile is told of every error that a command out of a file had.
func (a *applier) failedInFile(name, text string) {
	if strings.HasPrefix(text, "ERR unknown command") {
		a.unknown = name
		if _, rest, ok := strings.Cut(text, "'"); ok {
			a.unknown, _, _ = strings.Cut(rest, "'")
		}
		return
	}
	unknownOption := text == resp.ErrSyntax || strings.HasPrefix(text, "ERR wrong number of arguments")
	if (a.newer || unknownOption) && !runsScript(a.worker.cx.Spec) || a.Marked() && strings.HasPrefix(name, "json.") {
		a.refused = strings.ToUpper(name) + " failed with " + strconv.Quote(text[:min(len(text), 200)])
	}
	if a.s.bus != nil && (name == "select" || name == "move" || name == "copy") {
		a.otherSlot = a.otherSlot || text == core.ErrOtherSlot
		a.noDB = a.noDB || text == resp.ErrDBIndex || strings.HasSuffix(text, "not allowed in cluster mode")
	}
	a.s.log.Warning("== CRITICAL == This server is sending an error to its AOF-loading-client: '%s' after processing the command '%s'", redislog.UserData(text[:min(len(text), 4096)]), name)
	a.s.counters.UnexpectedErrors.Add(1)
}

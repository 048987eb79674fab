package server

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"clusternode/aof"
	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/errtext"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/rdb"
)

// At the start the append-only file comes before the dump file: the base is loaded as
// any RDB, and then the increments are run by an applier, as if a primary sent them.
// Clients get LOADING meanwhile. What cannot be loaded ends the node, and stays as it
// is; only what was cut off at the end of the last file is given up, if
// aof-load-truncated allows it.

// aofLoad is one load.
type aofLoad struct {
	s     *Server
	log   *aof.Log
	view  *snapshot.Loading
	read  int64 // bytes of the files before
	place aof.Place
	good  int64 // how much of the last file counts
	db    int   // database at its end
}

// loadAOFAtStart loads the files, if there are any, and lets the node write on.
func (s *Server) loadAOFAtStart() {
	s.aof.starting.Store(true)
	log, err := s.openAOF()
	if err != nil {
		s.fail(err)
		return
	}
	if len(log.Files()) == 0 {
		// Redis begins empty here, and then overwrites the dump file. Whoever has switched
		// the file on means to lose nothing.
		s.loadDumpAtStart(func() error { return s.firstBase(log) })
		return
	}
	l := &aofLoad{s: s, log: log, view: s.snaps.StartLoading(false, log.Size())}
	s.tasks.Go(func() {
		err := l.run()
		switch {
		case errors.Is(err, errtext.ErrStopping):
		case err != nil:
			s.fail(err)
		default:
			l.view.End()
			s.startServing()
		}
	})
}

// firstBase begins a file that has the data of now as its base, and returns when that is
// safe.
func (s *Server) firstBase(log *aof.Log) error {
	w := s.newAOFWriter(log, nil)
	w.asked = true
	s.runAOF(w)
	end := make(chan error, 1)
	s.rewriteAOF(w, true, func(err error) { end <- err }) // nobody else can have begun one
	if err := <-end; err != nil && !errors.Is(err, errtext.ErrStopping) {
		return errtext.Phrase("Can't create the base of the append only file: %v", config.Reason(err))
	}
	w.do(func() { // The writer owns the manifest.
		for _, f := range log.Files() {
			s.log.Notice("Creating AOF %s file %s on server start", aofKindName(f), f.Name)
		}
	})
	defer s.startedAOF()
	s.aof.mu.Lock()
	defer s.aof.mu.Unlock()
	s.aof.rewrites = rewrites{last: -1} // nothing was rewritten
	return nil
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
	s := l.s
	s.aof.replays.Store(true)
	s.judgeExpiry()
	files := l.log.Files()
	for i, f := range files {
		since := time.Now()
		if err := l.file(f, i == len(files)-1); err != nil {
			return err
		}
		s.log.Notice("DB loaded from %s file %s: %.3f seconds", aofKindName(f), f.Name, time.Since(since).Seconds())
	}
	if files[len(files)-1].Kind == aof.KindBase {
		l.good = 0 // an increment is still to come
	}
	return nil
}

// aofKindName is what the log calls a file of the AOF.
func aofKindName(f aof.File) string {
	if f.Kind == aof.KindBase {
		return "base"
	}
	return "incr"
}

// serve makes what was loaded the data that is served.
func (l *aofLoad) serve() error {
	s := l.s
	if err := l.log.Continue(l.good); err != nil {
		return errtext.Phrase("Can't open the append-only file: %v", config.Reason(err))
	}
	files := l.log.Files()
	s.log.Notice("Opening AOF incr file %s on server start", files[len(files)-1].Name)
	if l.place.ID != "" && !s.repl.Replica.Load() && !s.busReplica() {
		s.repl.Stream.Begin(s.cfg.Int("repl-backlog-size")) // replicas go on from there
	}
	var w *aofWriter
	err := s.afterLoad(&snapshot.LoadResult{ReplID: l.place.ID, ReplOffset: l.place.Offset, StreamDB: l.db}, func() {
		s.snaps.MarkSaved()
		stream := s.repl.Stream
		c, _ := stream.CursorAt(stream.Offset()) // there is always a place at the end
		w = s.newAOFWriter(l.log, c)
		w.db = max(stream.DB(), 0)
		if s.repl.PositionKnown() {
			w.place = aof.Place{ID: s.replicationID(), Offset: stream.Offset()}
		}
	})
	s.replayed()
	s.ks.Gate(s.resetStat)
	if w != nil {
		s.runAOF(w)
		s.startedAOF()
	}
	return err
}

// replayed lets keys expire again.
func (s *Server) replayed() {
	s.aof.replays.Store(false)
	s.judgeExpiry()
}

// file loads one file. last: it may be cut off at its end.
func (l *aofLoad) file(f aof.File, last bool) error {
	file, err := l.s.fs.Open(l.log.Path(f))
	if err != nil {
		return errtext.Phrase("Fatal error: can't open the append log file %s for reading: %v", f.Name, config.Reason(err))
	}
	defer file.Close()
	if !l.s.isLoaded() {
		l.s.link.NoteFileAge(file)
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	size := info.Size()
	tail := aof.Tail{Synced: size, End: size}
	if last && f.Kind == aof.KindIncr {
		if tail, err = aof.ReadTail(file, size, l.log.Seals()); err != nil {
			return errtext.Phrase("Unrecoverable error reading the append only file %s: %v", f.Name, config.Reason(err))
		}
	}
	from, in, err := l.base(f, file, size)
	if err != nil || in == nil {
		return err
	}
	r := aof.NewReader(in, from, tail)
	err = l.replay(f, r)
	l.read += size
	if l.good = r.Good(); l.log.Seals().Secret != 0 { // else somebody else has written there since
		l.place = r.Place()
	}
	return l.judge(f, r, last, tail.End < size, err)
}

// base loads the RDB at the file's beginning, if there is one. It returns what follows,
// nil if nothing may.
func (l *aofLoad) base(f aof.File, file vfs.File, size int64) (from int64, rest io.Reader, err error) {
	var head [16]byte
	n, err := file.ReadAt(head[:], 0)
	if err != nil && err != io.EOF {
		return 0, nil, errtext.Phrase("Unrecoverable error reading the append only file %s: %v", f.Name, config.Reason(err))
	}
	isRDB := strings.HasSuffix(f.Name, ".rdb")
	if !rdb.HasSignature(head[:n]) {
		if isRDB {
			return 0, nil, errtext.Phrase("Error reading the RDB base file %s, AOF loading aborted: wrong signature", f.Name)
		}
		return 0, file, nil
	}
	part := "base file"
	if isRDB {
		l.s.log.Notice("Reading RDB base file on AOF loading...")
	} else {
		part = "preamble of the AOF file"
		l.s.log.Notice("Reading RDB preamble from AOF file...")
	}
	in := &countingReader{r: file}
	st, result, err := l.s.snaps.Load(in, size, snapshot.LoadOptions{KeepExpired: true, Loading: l.view})
	if err != nil {
		if errors.Is(err, errtext.ErrStopping) {
			return 0, nil, err
		}
		return 0, nil, errtext.Phrase("Error reading the RDB %s %s, AOF loading aborted: %v", part, f.Name, err)
	}
	l.s.ks.Gate(func() {
		l.s.ks.Install(st)
		l.s.functions.Set(result.Libraries)
	})
	return in.n - int64(len(result.Rest)), io.MultiReader(strings.NewReader(string(result.Rest)), file), nil
}

// countingReader counts what is read.
type countingReader struct {
	r io.Reader
	n int64
}

func (c *countingReader) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.n += int64(n)
	return n, err
}

// replay runs the commands of a file.
func (l *aofLoad) replay(f aof.File, r *aof.Reader) error {
	a := l.s.newFileApplier()
	defer a.Close()
	for {
		var err error
		if a.Buf, err = r.Next(a.Buf[:0]); err != nil {
			l.db = a.k.DB
			return err
		}
		a.Done, a.Ran, a.Parsed = 0, 0, 0
		if _, err := a.Apply(0); err != nil {
			return err
		}
		if a.unknown != "" {
			return errtext.Phrase("Unknown command '%s' reading the append only file %s", a.unknown, f.Name)
		}
		if stop := l.view.Advance(l.read + r.Offset()); stop != nil {
			return stop
		}
	}
}

// judge says whether the node may go on with what a file had. torn: the end of the file
// was not read, because a loss of power has left gaps there.
func (l *aofLoad) judge(f aof.File, r *aof.Reader, last, torn bool, err error) error {
	var d *aof.Damage
	switch {
	case err == io.EOF && !torn:
		return nil
	case err == io.EOF:
		d = &aof.Damage{Offset: r.Offset(), Good: r.Good(), Truncated: true, Reason: "the last write is incomplete"}
	case !errors.As(err, &d):
		return err
	}
	log := l.s.log
	if !d.Truncated || !last {
		return errtext.Phrase("Bad file format reading the append only file %s: make a backup of your AOF file, then use clusternode check-aof --fix <filename.manifest> (at offset %d: %s)", f.Name, d.Offset, d.Reason)
	}
	if !l.s.aof.settings.truncated.True() {
		return errtext.Phrase("Unexpected end of file reading the append only file %s. You can: 1) Make a backup of your AOF file, then use clusternode check-aof --fix <filename.manifest>. 2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart the server. (at offset %d: %s)", f.Name, d.Offset, d.Reason)
	}
	log.Warning("!!! Warning: short read while loading the AOF file %s!!!", f.Name)
	log.Warning("AOF %s loaded anyway because aof-load-truncated is enabled", f.Name)
	log.Warning("!!! Truncating the AOF %s at offset %d !!!", f.Name, d.Good)
	if f.Kind == aof.KindBase {
		if err := l.log.CutBase(d.Good); err != nil {
			return errtext.Phrase("Can't truncate the append only file %s: %v", f.Name, config.Reason(err))
		}
	} // an increment is cut when it is gone on with
	return nil
}

// newFileApplier makes an applier for the commands of a file. No client can see it.
func (s *Server) newFileApplier() *applier {
	nc, other := net.Pipe() // nothing is ever sent
	other.Close()
	k := &stream{nc: nc, bell: make(chan struct{}, 1), done: make(chan struct{})}
	k.room = sync.NewCond(&k.mu)
	k.box.ring = func() {}
	s.initConn(&k.conn, k, &listener{Network: "tcp"}, "", "")
	s.byID.remove(&k.conn)
	k.Flags |= command.ClientAuthenticated | command.ClientPrimary
	k.User = "(superuser)"
	k.account.Store(&superuser)
	s.counters.clients.Add(1)
	return &applier{Input: s.link.NewFileInput(), s: s, k: k}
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
	a.s.log.Warning("== CRITICAL == This server is sending an error to its AOF-loading-client: '%s' after processing the command '%s'", text[:min(len(text), 4096)], name)
	a.s.counters.unexpectedErrors.Add(1)
}

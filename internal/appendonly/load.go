package appendonly

import (
	"errors"
	"io"
	"strings"
	"time"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/commit"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/rdb"
)

// Dataset receives what a load reads. Its methods are called without the gate.
type Dataset interface {
	// Opened is told of each file before it is read.
	Opened(f vfs.File)
	// LoadRDB makes the RDB at the start of in the dataset. It returns what it has read beyond the RDB's end.
	LoadRDB(in io.Reader, size int64) (rest []byte, err error)
	// Replay executes the commands of a file until one of them or r fails, and returns that error, which is io.EOF
	// at the end of a valid file. read is the size of the files before, for progress reports.
	Replay(f aof.File, r *aof.Reader, read int64) error
}

// Load reads the files of the AOF once. What cannot be loaded is an error and stays as it is; only what was
// cut off at the end of the last file is given up, if aof-load-truncated allows it, and a corrupt end, if
// aof-load-corrupt-tail-max-size does.
type Load struct {
	a       *AOF
	log     *aof.Log
	size    int64
	running *Writer // owns the log during a reload with appendonly on
	next    *Writer // made by Attach
	data    Dataset
	read    int64 // bytes of the files before
	place   aof.Place
	good    int64 // how much of the last file counts
	edited  bool
	proof   commit.Proof
	tail    *Tail // nil in a reload
	noRoom  error // why Continue could not open the last increment yet
}

// Open begins the load at the start of a node with appendonly yes, as BeginLoad does, and opens the files.
// If it is Empty, call CreateBase; otherwise Read, Continue, Attach and Start.
func (a *AOF) Open() (*Load, error) {
	a.BeginLoad()
	log, err := a.openAOF()
	if err != nil {
		return nil, err
	}
	return &Load{a: a, log: log, size: log.Size(), tail: new(Tail)}, nil
}

// Empty reports whether there are no files.
func (l *Load) Empty() bool { return len(l.log.Files()) == 0 }

// Sealed reports whether this server, and not Redis or Valkey, was the last to write the files.
func (l *Load) Sealed() bool { return l.log.Seals().Secret != 0 }

// Foreign reports whether another server has written the files. That includes a single file in the form of Redis 6.
func (l *Load) Foreign() bool { return !l.Sealed() || l.log.Upgraded }

// Edited reports whether Read has loaded a file that does not match its checksums.
func (l *Load) Edited() bool { return l.edited }

// Size is the number of bytes to read.
func (l *Load) Size() int64 { return l.size }

// Place is the replication ID and offset at the end of what was read. The ID is "" if the files do not say.
func (l *Load) Place() aof.Place { return l.place }

// End is an upper bound of Place, which is known before Read and takes no longer for large files.
func (l *Load) End() snapshot.FileEnd {
	first, err := l.a.fs.Open(l.log.Path(l.log.Files()[0]))
	if err != nil {
		return snapshot.FileEnd{} // Read reports it
	}
	defer first.Close()
	if _, differs := snapshot.ReadHeader(first); differs {
		return snapshot.FileEnd{}
	}
	return snapshot.FileEnd(l.log.LastPlace())
}

// CreateBase begins a file that has the data of now as its base, and returns when that is
// safe.
func (l *Load) CreateBase() error {
	a, log := l.a, l.log
	w := a.newAOFWriter(log, nil)
	w.asked = true
	a.runAOF(w)
	end := make(chan error, 1)
	a.rewriteAOF(w, true, func(err error) { end <- err }) // nobody else can have begun one
	if err := <-end; err != nil && !errors.Is(err, errtext.ErrStopping) {
		return errtext.Phrase("Can't create the base of the append only file: %v", config.Reason(err))
	}
	w.do(func() { // The writer owns the manifest.
		for _, f := range log.Files() {
			a.log.Notice("Creating AOF %s file %s on server start", aofKindName(f), f.Name)
		}
	})
	defer a.EndLoad()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rewrites = rewrites{last: -1} // nothing was rewritten
	return nil
}

// Read loads all files into data.
func (l *Load) Read(data Dataset) (err error) {
	l.data = data
	w := l.running
	if w == nil {
		return l.files()
	}
	if !w.do(func() { w.flush(); l.log = w.l; err = l.files() }) {
		return errtext.ErrStopping
	}
	return err
}

// files loads them one after the other.
func (l *Load) files() error {
	files := l.log.Files()
	for i, f := range files {
		since := time.Now()
		if err := l.file(f, i == len(files)-1); err != nil {
			return err
		}
		l.a.log.Notice("DB loaded from %s file %s: %.3f seconds", aofKindName(f), f.Name, time.Since(since).Seconds())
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

// Continue opens the last increment for writing, behind what Read has loaded. On a full or read-only
// disk it succeeds too: the node serves reads, and refuses writes until the writer has opened the file.
func (l *Load) Continue() error {
	l.readProof() // before the files get new checksums
	switch err := l.log.Continue(l.good); {
	case vfs.NoRoom(err):
		l.log.Postpone(l.good)
		l.noRoom = err
		return nil
	case err != nil:
		return errtext.Phrase("Can't open the append-only file %s: %v", l.lastName(), config.Reason(err))
	}
	l.a.log.Notice("Opening AOF incr file %s on server start", l.lastName())
	return nil
}

// lastName is the name of the last file of the manifest.
func (l *Load) lastName() string {
	files := l.log.Files()
	return files[len(files)-1].Name
}

// Attach makes the writer, which begins at the current end of the stream. The caller holds the gate.
func (l *Load) Attach() {
	repl := l.a.repl
	c, _ := repl.Stream.CursorAt(repl.Stream.Offset()) // there is always a place at the end
	w := l.a.newAOFWriter(l.log, c)
	w.db = max(repl.Stream.DB(), 0)
	if repl.PositionKnown() {
		w.place = aof.Place{ID: repl.Identity().ID, Offset: repl.Stream.Offset()}
	}
	if w.proof.file.exists {
		w.proof.members = l.proof
	}
	l.a.proof.loaded.Store(new(l.proof))
	l.next = w
}

// Start runs the writer that Attach has made, and ends the load.
func (l *Load) Start() {
	if t := l.tail; t.marked && len(t.bookmarks) > 0 && !l.edited {
		if err := t.open(l.a.fs); err != nil {
			l.a.log.Warning("Cannot open the AOF for the archive: %v", config.Reason(err))
		} else {
			l.a.archive.LoadedAOF(t)
		}
	}
	if l.noRoom != nil {
		l.next.fail(l.noRoom)
	}
	l.a.runAOF(l.next)
	l.a.EndLoad()
}

// file loads one file. last: it may be cut off at its end.
func (l *Load) file(f aof.File, last bool) error {
	file, err := l.a.fs.Open(l.log.Path(f))
	if err != nil {
		return errtext.Phrase("Fatal error: can't open the append log file %s for reading: %v", f.Name, config.Reason(err))
	}
	defer file.Close()
	l.data.Opened(file)
	info, err := file.Stat()
	if err != nil {
		return err
	}
	size := info.Size()
	v, err := l.log.Verify(f, file, size)
	if err != nil {
		return readError(f, err)
	}
	tail, mismatch := v.Tail, l.judgeChecksums(f, v, last)
	if mismatch != nil {
		tail = aof.Tail{Synced: v.Mismatch.Offset, End: v.Mismatch.Offset}
		if f.Kind == aof.KindBase || !l.mayDrop(size-tail.End, last) {
			return mismatch
		}
	}
	from, in, err := l.base(f, file, size)
	if err != nil || in == nil {
		return err
	}
	r := aof.NewReader(in, from, tail)
	watched := l.tail != nil && f.Kind != aof.KindBase && l.Sealed()
	if watched {
		l.tail.watch(r, l.a.archive)
	}
	err = l.data.Replay(f, r, l.read)
	if watched {
		l.tail.files = append(l.tail.files, tailFile{path: l.log.Path(f), end: r.Good()})
		l.tail.modified, l.tail.end = info.ModTime(), r.Place().Offset
	}
	l.read += size
	if l.good = r.Good(); l.log.Seals().Secret != 0 { // else somebody else has written there since
		l.place = r.Place()
	}
	d, damaged := errors.AsType[*aof.Damage](err)
	corrupt := damaged && !d.Truncated || mismatch != nil && (damaged || err == io.EOF)
	if corrupt && l.mayDrop(size-l.good, last) {
		return l.dropCorruptTail(f, size)
	}
	if corrupt && mismatch != nil {
		return mismatch
	}
	return l.judge(f, r, last, tail.End < size, err)
}

// mayDrop reports whether a start may give up so many bytes at the end of a corrupt file.
func (l *Load) mayDrop(bytes int64, last bool) bool {
	return last && l.tail != nil && bytes < l.a.settings.corruptTail.Load()
}

// dropCorruptTail accepts the loss of what Replay has not executed. Unlike a torn write, it may have been acknowledged,
// so the file counts as edited, and the shard prefers an intact copy.
func (l *Load) dropCorruptTail(f aof.File, size int64) error {
	l.edited = true
	l.a.log.Warning("!!! Warning: corrupt AOF file tail!!!")
	l.a.log.Warning("!!! Truncating the AOF %s at offset %d (remaining %d) !!!", f.Name, l.good, size-l.good)
	return l.truncate(f, "aof-load-corrupt-tail-max-size")
}

// truncate cuts a base file after what was loaded. Continue does that for an increment.
func (l *Load) truncate(f aof.File, directive string) error {
	if f.Kind == aof.KindBase {
		if err := l.log.CutBase(l.good); err != nil {
			return errtext.Phrase("Error truncating the AOF file %s: %v", f.Name, config.Reason(err))
		}
	}
	l.a.log.Warning("AOF %s loaded anyway because %s is enabled", f.Name, directive)
	return nil
}

// judgeChecksums returns the error for a file that is damaged, before any of its commands is executed.
func (l *Load) judgeChecksums(f aof.File, v aof.Verdict, last bool) error {
	switch {
	case v.Mismatch != nil && !v.Edited:
		remedy := errtext.DamagedDataRemedy
		if last { // check-aof truncates no other file
			remedy += " To drop the writes from that offset on, make a backup of your AOF file, then use clusternode check-aof --fix <filename.manifest>."
		}
		remedy += " If you have edited the file, or want to load it as it is, use clusternode check-aof " +
			"--accept-edits <filename.manifest>"
		err := errtext.Phrase("Bad file format reading the append only file %s (%v). %s", f.Name, v.Mismatch, remedy)
		return damage.Data.Mark(err)
	case v.Mismatch != nil:
		l.a.log.Warning("The AOF file %s was edited or is damaged (%v). Loading it anyway, as the release that wrote it would", f.Name, v.Mismatch)
	case v.Edited:
		l.a.log.Warning("The AOF file %s or its manifest was edited, and does not match its checksums. Loading it anyway", f.Name)
	}
	l.edited = l.edited || v.Edited
	return nil
}

// base loads the RDB at the file's beginning, if there is one. It returns what follows,
// nil if nothing may.
func (l *Load) base(f aof.File, file vfs.File, size int64) (from int64, rest io.Reader, err error) {
	var head [16]byte
	n, err := file.ReadAt(head[:], 0)
	if err != nil && err != io.EOF {
		return 0, nil, readError(f, err)
	}
	isRDB := strings.HasSuffix(f.Name, ".rdb")
	if !rdb.HasSignature(head[:n]) {
		if isRDB {
			err = errtext.Phrase("Error reading the RDB base file %s, AOF loading aborted: wrong signature at "+
				"offset 0. %s",
				f.Name, errtext.DamagedDataRemedy)
			return 0, nil, snapshot.MarkIfDamaged(file, size, err)
		}
		return 0, file, nil
	}
	part := "base file"
	if isRDB {
		l.a.log.Notice("Reading RDB base file on AOF loading...")
	} else {
		part = "preamble of the AOF file"
		l.a.log.Notice("Reading RDB preamble from AOF file...")
	}
	in := &countingReader{r: file}
	ahead, err := l.data.LoadRDB(in, size)
	if err != nil {
		if errors.Is(err, errtext.ErrStopping) {
			return 0, nil, err
		}
		if errors.Is(err, io.ErrUnexpectedEOF) {
			l.a.log.Warning("Short read or OOM loading DB. Unrecoverable error, aborting now.")
		}
		err = errtext.Phrase("Error reading the RDB %s %s, AOF loading aborted: %v. %s",
			part, f.Name, err, errtext.DamagedDataRemedy)
		if isRDB { // the checksum of a preamble is not at the end of the file
			err = snapshot.MarkIfDamaged(file, size, err)
		}
		return 0, nil, err
	}
	if !isRDB {
		l.a.log.Notice("Reading the remaining AOF tail...")
	}
	return in.n - int64(len(ahead)), io.MultiReader(strings.NewReader(string(ahead)), file), nil
}

func readError(f aof.File, cause error) error {
	err := errtext.Phrase("Unrecoverable error reading the append only file %s: %v", f.Name, config.Reason(cause))
	return damage.Data.MarkIf(vfs.Unreadable(cause), err)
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

// judge says whether the node may go on with what a file had. torn: the end of the file
// was not read, because a loss of power has left gaps there.
func (l *Load) judge(f aof.File, r *aof.Reader, last, torn bool, err error) error {
	var d *aof.Damage
	switch {
	case err == io.EOF && !torn:
		return nil
	case err == io.EOF:
		d = &aof.Damage{Offset: r.Offset(), Good: r.Good(), Truncated: true, Reason: "the last write is incomplete"}
	case !errors.As(err, &d):
		return damage.Data.MarkIf(vfs.Unreadable(err), err)
	}
	log := l.a.log
	if d.Truncated && r.InMulti() {
		log.Warning("Revert incomplete MULTI/EXEC transaction in AOF file %s", f.Name)
	}
	if d.Truncated && !last && l.a.settings.truncated.True() { // Redis truncates the file first; here it stays as it is
		return damage.Data.Mark(errtext.Phrase("Fatal error: the truncated file is not the last file (%s, at offset "+
			"%d: %s). %s",
			f.Name, d.Offset, d.Reason, errtext.DamagedDataRemedy))
	}
	if !d.Truncated {
		err = errtext.Phrase("Bad file format reading the append only file %s: make a backup of your AOF file, "+
			"then use clusternode check-aof --fix <filename.manifest> (at offset %d: %s)", f.Name, d.Offset, d.Reason)
		return damage.Data.MarkIf(!l.edited, err)
	}
	if !l.a.settings.truncated.True() {
		return errtext.Phrase("Unexpected end of file reading the append only file %s. You can: 1) Make a backup of your AOF file, then use clusternode check-aof --fix <filename.manifest>. 2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart the server. (at offset %d: %s)", f.Name, d.Offset, d.Reason)
	}
	log.Warning("!!! Warning: short read while loading the AOF file %s!!!", f.Name)
	log.Warning("!!! Truncating the AOF %s at offset %d !!!", f.Name, d.Good)
	return l.truncate(f, "aof-load-truncated")
}

package aof

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"

	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/encoding/filesum"
	"clusternode/internal/vfs"
)

// Log is the folder of a node that writes. One goroutine uses it at a time.
type Log struct {
	// Constant.
	fs   vfs.FS
	dir  string // the folder
	name string // appendfilename

	secret uint64 // of the seals that are written; constant after Open

	// Upgraded: the base is a file that Redis 6 wrote, and was found beside the folder.
	Upgraded bool
	// Strays are files of the log's name in a folder without a manifest: of a copy that is
	// not whole, or of a node that was killed before its first base was safe. They are left
	// alone, for whoever can tell what they are worth.
	Strays []string
	// Report, if not nil, is given a log message about each tail that is truncated, or cannot be.
	Report   func(message string)
	reported string // the last message

	taken int64    // numbers up to this one are those of strays
	m     Manifest // as it is on the disk
	doubt bool     // the disk may have another one, see settle
	sizes map[string]int64

	prefixes map[string]prefix // for the next manifest

	dirSafe atomic.Bool // the folder's name is on the disk

	// Of the increment that is written.
	f      vfs.File // nil: none is
	incr   File
	listed bool   // the manifest names it
	size   int64  // bytes written
	synced int64  // of those, on the disk
	sealed int64  // offset behind the last seal
	sum    uint32 // CRC-32C of what came since
	hollow bool   // some of that may look like a hole
	buf    []byte // not yet written, behind size
	broken bool   // what the file has behind synced is not known
	torn   bool   // it ends within a command, see Abandon

	place placeTracker

	// postponed: Continue has failed, and f is nil. Every write tries again, see settle.
	postponed bool

	syncing *backgroundSync // nil unless StartSync awaits its FinishSync
}

const (
	// bufferedUpTo is how much Append collects before it writes.
	bufferedUpTo = 64 << 10
	// sealEvery is after how many bytes there is a seal without a sync.
	sealEvery  = 1 << 20
	tempPrefix = "temp-"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrBroken is the error of a log whose last file may lack what was written to it: a
// sync has failed, after which no later one tells the truth. Only a new increment
// and a new base help.
var ErrBroken = errors.New("an earlier fsync of the append only file failed")

// Open reads the manifest in a folder. No folder, or none with a manifest, is a log
// without files; but if there is a file of the name beside the folder, as Redis 6 wrote
// it, that is moved there and becomes the base.
func Open(f vfs.FS, dir, name string) (*Log, error) {
	l := &Log{fs: f, dir: dir, name: name, sizes: map[string]int64{}, prefixes: map[string]prefix{}, secret: 1 + rand.Uint64N(math.MaxUint64)}
	names, err := f.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if !slices.Contains(names, ManifestName(name)) {
		l.findStrays(names)
		l.reuseMarker(names)
	} else if err := l.readManifest(); err != nil {
		return nil, fmt.Errorf("%s: %w", ManifestName(name), err)
	}
	// A crash during Sweep leaves entries of removed files. The next save, as in Continue, writes the manifest without them.
	l.m.History = slices.DeleteFunc(l.m.History, func(f File) bool { return !slices.Contains(names, f.Name) })
	if err := l.upgrade(names); err != nil {
		return nil, err
	}
	for _, file := range l.m.Files() {
		if !l.Upgraded && !slices.Contains(names, file.Name) {
			missing := fmt.Errorf("the AOF file %s is listed in the manifest but doesn't exist", file.Name)
			return nil, damage.Data.Mark(sizeError(file, missing, syscall.ENOENT))
		}
		if l.sizes[file.Name], err = f.Size(l.path(file.Name)); err != nil {
			return nil, sizeError(file, err, err)
		}
	}
	return l, nil
}

// findStrays notes the strays, and their highest number: new files get higher ones.
func (l *Log) findStrays(names []string) {
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, l.name+".")
		digits, kind, _ := strings.Cut(rest, ".")
		// Another node's appendfilename may be this one followed by a number.
		ok = ok && slices.Contains([]string{baseRDBSuffix, baseAOFSuffix, incrSuffix}, "."+kind)
		if seq, err := strconv.ParseInt(digits, 10, 32); ok && err == nil {
			l.Strays = append(l.Strays, name)
			l.taken = max(l.taken, seq)
		}
	}
}

func (l *Log) readManifest() error {
	text, err := vfs.ReadFile(l.fs, l.path(ManifestName(l.name)), maxManifest)
	if err != nil {
		err = damage.Data.MarkIf(vfs.Unreadable(err), err)
		return &fileError{err, fmt.Sprintf("Fatal error: can't open the AOF manifest file %s for reading: %s", ManifestName(l.name), errtext.Cause(err))}
	}
	m, err := ParseManifest(text)
	if err != nil {
		return damage.Data.MarkIf(damage.Torn(text) || filesum.DamagedLabel(text, checksumLabel), err)
	}
	l.m = *m
	if m.Seals.Secret != 0 { // otherwise nothing verifies them
		maps.Copy(l.prefixes, m.prefixes)
	}
	l.secret = cmp.Or(m.Seals.Secret, l.secret)
	return nil
}

func (l *Log) path(name string) string { return filepath.Join(l.dir, name) }

// Files are those that make up the data, in the order in which they are loaded.
func (l *Log) Files() []File { return l.m.Files() }

// Seals is what ReadTail has to know of the log.
func (l *Log) Seals() Seals { return l.m.Seals }

// Dir is the AOF directory.
func (l *Log) Dir() string { return l.dir }

// Path is where a file of the log is.
func (l *Log) Path(f File) string { return l.path(f.Name) }

// Size is the length of all files together, in bytes (aof_current_size).
func (l *Log) Size() int64 {
	n := int64(0)
	for _, size := range l.sizes {
		n += size
	}
	if l.f != nil {
		n += l.end() - l.sizes[l.incr.Name]
	}
	return n
}

// Unwritten returns how many appended bytes are only in memory.
func (l *Log) Unwritten() int { return len(l.buf) }

// Broken reports that only Rotate and a new base help.
func (l *Log) Broken() bool { return l.broken }

// makeDir makes the folder if there is none, and its name safe: whoever made it may not
// have done that.
func (l *Log) makeDir() error {
	err := l.fs.Mkdir(l.dir)
	if errors.Is(err, fs.ErrExist) {
		if l.dirSafe.Load() {
			return nil
		}
		err = nil
	}
	if err == nil {
		err = l.fs.SyncDir(filepath.Dir(l.dir))
	}
	l.dirSafe.Store(err == nil)
	return err
}

// save makes m the manifest. After an error nobody knows which one is on the disk.
func (l *Log) save(m Manifest) error {
	m.Seals.Secret = l.secret
	m.prefixes, m.edited = maps.Clone(l.prefixes), false
	name := ManifestName(l.name)
	if err := l.createMarker(); err != nil {
		return err
	}
	l.doubt = true
	if err := vfs.Replace(l.fs, l.dir, l.path(tempPrefix+name), l.path(name), m.text(l.markerPrefix())); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	l.m, l.doubt = m, false
	return nil
}

// settle brings the manifest that counts to the disk again, if another one may be there.
// Until then nothing is written, and no file is made anew or removed.
// It also completes a Continue that was postponed.
func (l *Log) settle() error {
	if l.postponed {
		return l.resume()
	}
	if !l.doubt {
		return nil
	}
	if len(l.m.Files()) > 0 {
		return l.save(l.m)
	}
	if err := l.fs.Remove(l.path(ManifestName(l.name))); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err := l.fs.SyncDir(l.dir)
	l.doubt = err != nil
	return err
}

// Continue goes on with the last increment, of which the first size bytes count; if
// there is none it begins one. The files have been loaded, and fit to the data.
func (l *Log) Continue(size int64) error {
	if len(l.m.Incrs) == 0 {
		if err := l.recordPrefixes(); err != nil {
			return err
		}
		return l.Rotate(true)
	}
	last := l.m.Incrs[len(l.m.Incrs)-1]
	f, err := l.cut(last, size)
	if err != nil {
		return err
	}
	m := l.m
	m.Seals.From = size
	if err = l.recordPrefixes(); err == nil {
		err = l.save(m)
	}
	if err != nil {
		f.Close()
		return err
	}
	l.f, l.incr, l.listed = f, last, true
	l.begin(size)
	return nil
}

// Postpone is for a Continue that has failed because the disk is full or read-only. Writes and
// syncs repeat it first, and fail for as long as it does.
func (l *Log) Postpone(size int64) {
	l.postponed = true
	l.begin(size)
}

// resume repeats Continue, and keeps what was appended since Postpone.
func (l *Log) resume() error {
	buf, sealed, sum, hollow, torn, place := l.buf, l.sealed, l.sum, l.hollow, l.torn, l.place
	l.buf, l.postponed = nil, false
	err := l.Continue(l.size)
	l.buf, l.sealed, l.sum, l.hollow, l.torn, l.postponed = buf, sealed, sum, hollow, torn, err != nil
	l.place = place
	return err
}

// CutBase takes away what is behind the first size bytes of the base, which is a file of commands that ends in the middle of one. With an
// increment behind it that would no longer be the end.
func (l *Log) CutBase(size int64) error {
	f, err := l.cut(*l.m.Base, size)
	if err != nil {
		return err
	}
	return f.Close()
}

// begin is for a file of which size bytes are on the disk.
func (l *Log) begin(size int64) {
	l.size, l.synced, l.sealed = size, size, size
	l.sum, l.hollow, l.broken, l.torn = 0, false, false, false
	l.buf, l.place = l.buf[:0], placeTracker{}
}

// Rotate ends the increment of now, which is synced, and begins the next one. listed:
// it belongs to the files that are there; else it waits for its base (Adopt), and
// until then the older files are what is loaded.
func (l *Log) Rotate(listed bool) error {
	if err := errors.Join(l.makeDir(), l.settle()); err != nil {
		return err
	}
	if l.f != nil {
		// What comes next may be on the disk before this is, and would follow a gap.
		switch err := l.Sync(); {
		case err != nil && listed:
			return err
		case vfs.NoRoom(err) && l.listed:
			_ = l.retract() // otherwise the next start truncates the file
		}
	}
	next := File{Seq: max(l.m.nextIncr(), l.incr.Seq+1, l.taken+1), Kind: KindIncr}
	next.Name = fmt.Sprintf("%s.%d%s", l.name, next.Seq, incrSuffix)
	f, err := l.fs.Create(l.path(next.Name))
	if err != nil {
		return err
	}
	l.prefixes[next.Name] = prefix{}
	// What an earlier try has left in a file of this name must not come back.
	if err = errors.Join(f.Sync(), l.fs.SyncDir(l.dir)); err == nil && listed {
		m := l.m
		m.Incrs, m.Seals.From = append(slices.Clone(m.Incrs), next), 0
		err = l.save(m)
	}
	if err != nil {
		f.Close() // the file stays: the manifest may name it
		return err
	}
	l.closeFile()
	l.f, l.incr, l.listed = f, next, listed
	l.begin(0)
	return nil
}

// closeFile closes the increment of now; what is not synced is given up, unless it was
// synced before.
func (l *Log) closeFile() {
	if l.f == nil {
		return
	}
	l.f.Close() // nothing is written any more
	if l.listed {
		l.sizes[l.incr.Name] = l.size
	} else {
		_ = l.fs.Remove(l.path(l.incr.Name))
		delete(l.prefixes, l.incr.Name)
	}
	l.f, l.buf = nil, l.buf[:0]
}

// Incr is the sequence number of the increment that is written.
func (l *Log) Incr() int64 { return l.incr.Seq }

// Append adds whole commands, or a part of them if the rest follows. After an error
// nothing is lost: what was not written is written first by the next call.
func (l *Log) Append(b []byte) error {
	l.collect(b)
	l.place.advance(len(b))
	if len(l.buf) < bufferedUpTo {
		return nil
	}
	// Whole blocks only: one that the disk got half-full in the middle of a value would
	// be a hole that nobody sees.
	return l.write(len(l.buf) - int(l.end()%hole))
}

func (l *Log) collect(b []byte) {
	for i := int(hole - 1 - l.end()%hole); i < len(b) && !l.hollow; i += hole {
		l.hollow = b[i] == 0
	}
	l.sum = crc32.Update(l.sum, castagnoli, b)
	l.buf = append(l.buf, b...)
}

// Abandon says that the rest of what was appended since the last Flush does not come.
// A loader passes over a command that is cut off, but not if a seal follows. Only Rotate
// helps.
func (l *Log) Abandon() { l.torn = true }

// seal adds a seal if something came since the last.
func (l *Log) seal() {
	if l.place.due() && !l.torn {
		l.Mark(l.place.Place)
	}
	if l.end() > l.sealed {
		l.appendSeal()
	}
}

func (l *Log) appendSeal() {
	if !l.torn {
		l.collect(seal{sum: l.sum, at: l.end(), synced: l.synced, secret: l.secret}.append(nil))
		l.sealed, l.sum, l.hollow = l.end(), 0, false
	}
}

// Seal is like Flush, but also writes a checksum for the commands that have none yet.
func (l *Log) Seal() error {
	l.seal()
	return l.Flush()
}

// Stamp adds the time of what follows, in unix seconds (aof-timestamp-enabled).
func (l *Log) Stamp(unix int64) { l.collect(appendTime(nil, unix)) }

// Mark adds the place in the history of replication of what follows.
func (l *Log) Mark(p Place) {
	l.collect(appendPlace(nil, p))
	l.place = placeTracker{Place: p}
}

// end is how long the file is when everything is written.
func (l *Log) end() int64 { return l.size + int64(len(l.buf)) }

// Flush hands what was collected to the system: it survives the process. It is called
// between commands only. What a loader could take for a hole gets a seal.
func (l *Log) Flush() error {
	if l.hollow || l.end()-l.sealed >= sealEvery {
		l.seal()
	}
	return l.write(len(l.buf))
}

// write hands the first of the collected bytes to the system.
func (l *Log) write(count int) error {
	if l.broken {
		return ErrBroken
	}
	if err := l.settle(); err != nil {
		return err
	}
	for count > 0 {
		n, err := l.f.Write(l.buf[:count])
		if n > 0 { // while the disk is full, the buffer is large and every Append gets here
			l.size += int64(n)
			count -= n
			l.buf = l.buf[:copy(l.buf, l.buf[n:])]
		}
		if err != nil {
			return err
		}
	}
	if len(l.buf) == 0 && cap(l.buf) > 4*bufferedUpTo {
		l.buf = nil
	}
	return nil
}

// Sync brings everything to the disk: it survives the machine. It is called between
// commands only.
func (l *Log) Sync() error {
	if err := l.FinishSync(); err != nil {
		return err
	}
	l.seal()
	if err := l.Flush(); err != nil {
		return err
	}
	if l.synced == l.size {
		return nil
	}
	if err := l.f.Sync(); err != nil {
		l.broken = true
		return err
	}
	l.synced = l.size
	return nil
}

// End writes where the node is in the history of replication, if that is known, and
// closes the file.
func (l *Log) End(p Place) error {
	if l.f == nil {
		return nil
	}
	if p.ID != "" {
		l.Mark(p)
	}
	err := l.Sync()
	if err == nil && l.end() > l.prefixes[l.incr.Name].size {
		l.appendSeal() // it records that all commands are synced, so that no damage passes for a torn write
		err = l.Sync()
	}
	if vfs.NoRoom(err) {
		_ = l.retract() // otherwise the next start truncates the file
	}
	l.closeFile()
	return err
}

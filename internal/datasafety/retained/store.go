package retained

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

const (
	lifetime = 24 * time.Hour
	// linkAttempts allows for AOF rewrites that end while the files are linked.
	linkAttempts = 3
)

// Rank estimates how much a data set has that exists nowhere else.
type Rank int64

// Leftover is the lowest rank, that of data which the node no longer served, such as the keys of a former shard.
const Leftover Rank = 0

// Replaced is the rank of oldKeys keys that unrelated data with newKeys keys replaces. It grows with the number of keys
// that are certainly gone, so the copy that an ordinary failover leaves ranks low, however large it is.
func Replaced(oldKeys, newKeys int) Rank { return Leftover + 1 + Rank(max(oldKeys-newKeys, 0)) }

// Data is a data set whose files are about to be overwritten.
type Data struct {
	Format Format
	Rank   Rank
	Reason string // completes "because ..." in the log

	// MustSave means that the caller keeps the data unless it is retained. The limit on the number of sets does not apply,
	// and Link fails on a disk that is so short that the set would be deleted at once.
	MustSave bool
	// Optional means that the caller can leave the data in place. Write then fails unless further sets still fit.
	Optional bool
	// Temporary means that the shard has the correct version of the data, so the set expires although it differs.
	Temporary bool
	// Discarded means that an operator has given the data up, so the set is dismissed from the beginning.
	Discarded bool
	// WithoutBase means that the base of the import log is lost, so the set has only the increments.
	WithoutBase bool

	// End is where the data ends in the replication stream. It is zero if the data is not the result of that stream.
	// EndInFiles makes Link read it from the files.
	End        lineage.Position
	EndInFiles bool
}

// Store manages the retained files of one node. It is safe for concurrent use.
type Store struct {
	cfg     *config.Config
	log     *redislog.Logger
	enabled config.Var
	now     func() time.Time
	space   func(dir string) (free, total int64)

	temporary func() int64 // see CountAsFree; may be nil

	clustered bool
	shards    atomic.Pointer[Shards]

	staging sync.Mutex // held while a set is built; it comes before mu

	mu          sync.Mutex             // held while a set is installed or deleted
	sets        atomic.Pointer[[]*Set] // the oldest first; replaced under mu
	undeletable bool                   // guarded by mu: the failure has been logged
}

// Open finds the sets that an earlier process has left, and deletes those that are due.
func Open(cfg *config.Config, log *redislog.Logger) *Store {
	s := &Store{cfg: cfg, log: log, enabled: cfg.Var("retain-replaced-files"), now: time.Now, space: vfs.DiskSpace}
	s.clustered = cfg.Bool("cluster-enabled")
	s.sets.Store(new([]*Set))
	if cfg.Sentinel() {
		return s
	}
	if _, err := install(s.dir()); err != nil {
		log.Warning("Cannot finish retaining data files in %s: %v", s.dir(), err)
	}
	s.describeDamaged()
	sets := readSets(cfg.String("dir"))
	for _, set := range sets { // a set of an earlier release may be the last copy too
		set.Kept = set.Kept || !set.Temporary && !set.Permanent()
	}
	s.sets.Store(&sets)
	s.sweep()
	return s
}

func (s *Store) dir() string { return filepath.Join(s.cfg.String("dir"), DirName) }

// Sets returns the retained sets, the oldest first. It does no I/O, and the result must not be modified.
func (s *Store) Sets() []*Set { return *s.sets.Load() }

// Current returns the oldest set with the highest rank, or nil. One that warns comes before any other. It does no I/O.
func (s *Store) Current() (best *Set) {
	for _, set := range s.Sets() {
		if best == nil || set.Warns && !best.Warns || set.Warns == best.Warns && set.Rank > best.Rank {
			best = set
		}
	}
	return best
}

// Dirs returns the directories of the sets, the newest first. In that order, restores of missing keys prefer newer values.
func (s *Store) Dirs() []string { return s.dirs(false) }

// WarningDirs is Dirs for the sets that may be the last copy.
func (s *Store) WarningDirs() []string { return s.dirs(true) }

func (s *Store) dirs(onlyWarning bool) (dirs []string) {
	for _, set := range slices.Backward(s.Sets()) {
		if set.Warns || !onlyWarning {
			dirs = append(dirs, set.Dir)
		}
	}
	return dirs
}

// Size returns the bytes of all sets.
func (s *Store) Size() (bytes int64) {
	for _, set := range s.Sets() {
		bytes += set.Bytes
	}
	return bytes
}

// Keep is Link for a caller that continues after a failure, which is only logged.
func (s *Store) Keep(d Data) {
	if err := s.Link(d); err != nil {
		s.log.Warning("Cannot retain the data files in %s although %s: %v. The node goes on, and may overwrite them.",
			s.dir(), d.Reason, err)
	}
}

// Link retains the files of d, unless they are empty or already retained.
func (s *Store) Link(d Data) error {
	for attempt := 1; s.enabled.True(); attempt++ {
		f, err := s.find(d.Format)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if d.WithoutBase || d.Discarded && f.live && f.increments().empty() { // the node goes on with a live base
			f = f.increments()
		}
		if err != nil || f.empty() || slices.ContainsFunc(s.Sets(), f.linkedIn) {
			return err
		}
		if d.EndInFiles {
			d.End = f.end()
		}
		_, err = s.add(d, func(dir string) (int64, error) {
			if err := s.checkCopy(f, dir); err != nil {
				return 0, err
			}
			size, err := f.linkInto(dir)
			if err != nil {
				return 0, err
			}
			return size, s.checkLinks(d, dir, size)
		})
		if !errors.Is(err, fs.ErrNotExist) || attempt == linkAttempts {
			return err
		}
	}
	return nil
}

// Write retains the RDB file that snapshot writes, and returns its directory, or "" with retain-replaced-files no. The
// writer fails before the disk is short of space.
func (s *Store) Write(d Data, snapshot func(io.Writer) error) (string, error) {
	if !s.enabled.True() {
		return "", nil
	}
	name := s.cfg.String("dbfilename")
	if filepath.Ext(name) != ".rdb" { // restore would not find it
		name += ".rdb"
	}
	return s.add(d, func(dir string) (int64, error) {
		path := filepath.Join(dir, name)
		w := &limitedWriter{store: s, dir: dir, nextSnapshot: s.nextSnapshotSize(), optional: d.Optional}
		err := vfs.ReplaceBy(vfs.OS, dir, path+".tmp", path, func(file io.Writer) error {
			w.file = file
			return snapshot(w)
		})
		return w.size, err
	})
}

// add makes a set of the files that fill puts into an empty directory.
func (s *Store) add(d Data, fill func(dir string) (bytes int64, err error)) (_ string, err error) {
	s.staging.Lock()
	defer s.staging.Unlock()
	s.sweep()
	for err := s.checkCount(d); err != nil; err = s.checkCount(d) {
		if !s.giveWay() {
			return "", err
		}
	}
	first := s.dir()
	dir := first + stagingSuffix
	defer os.RemoveAll(dir) // after a failure
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, filemode.Dir)); err != nil {
		return "", err
	}
	temporary := d.Temporary || !s.clustered && s.cfg.IsCache() // it follows each empty restart of its primary
	set := &Set{Reason: d.Reason, Rank: d.Rank, Kept: !temporary, Temporary: temporary, Dismissed: d.Discarded}
	if d.Discarded {
		set.since = s.now() // so review does not announce that it was dismissed
	}
	if s.clustered {
		set.End = d.End
	}
	if set.Bytes, err = fill(dir); err != nil {
		return "", err
	}
	s.linkSharedState(dir)
	set.Expires = s.now().Add(lifetime).UTC()
	if err := set.describe(dir); err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if set.Dir, err = install(first); err != nil {
		return "", err
	}
	others := slices.DeleteFunc(slices.Clone(s.Sets()), func(o *Set) bool { return o.Dir == set.Dir }) // an operator has just moved it
	s.sets.Store(new(append(others, set)))
	if d.Discarded {
		report := s.log.Notice
		if d.WithoutBase {
			report = s.log.Warning
		}
		report("Earlier data files are retained in %s for up to 24 hours, because %s", set.Dir, set.Reason)
	}
	s.review(set)
	return set.Dir, nil
}

// KeepUnloaded is called at startup for the format that appendonly has kept the node from loading. A later save or
// CONFIG SET appendonly yes would overwrite those files. empty says whether the node has started without keys.
func (s *Store) KeepUnloaded(format Format, empty bool) {
	f, err := s.find(format)
	if err != nil || f.empty() {
		return
	}
	dump, _ := s.find(RDB) // a missing file is older than any other
	rank := Leftover
	if empty { // the files are all that the node has
		rank = Replaced(1, 0)
	}
	switch {
	case format == RDB && empty: // that it is newer means nothing, because a shutdown writes it last
		s.Keep(Data{Format: RDB, Rank: rank, Reason: "the node loaded an AOF without keys and ignored the RDB file"})
	case format == AOF && (empty || f.modified().After(dump.modified())):
		s.Keep(Data{Format: AOF, Rank: rank, Reason: "the node started with appendonly no and ignored the AOF"})
	}
}

package retained

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
)

const (
	lifetime = 24 * time.Hour
	// The disk is short if the next snapshot would leave less than a twentieth of it free, and less than maxReserve.
	reserveDivisor = 20
	maxReserve     = 1 << 30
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

	// Save brings the files up to date; nil if they are. That takes time, so Keep calls it only with MustSave, or
	// before the files replace a retained set: Rank does not describe outdated files.
	Save     func() error
	MustSave bool
}

// Store manages the retained files of one node. It is safe for concurrent use.
type Store struct {
	cfg     *config.Config
	log     *redislog.Logger
	enabled config.Var
	now     func() time.Time
	space   func(dir string) (free, total int64)

	mu          sync.Mutex          // held while the directory changes
	current     atomic.Pointer[Set] // changed under mu
	undeletable bool                // guarded by mu: the failure has been logged
}

// Open finds the set that an earlier process has left, and deletes it if that is due.
func Open(cfg *config.Config, log *redislog.Logger) *Store {
	s := &Store{cfg: cfg, log: log, enabled: cfg.Var("retain-replaced-files"), now: time.Now, space: vfs.DiskSpace}
	if cfg.Sentinel() {
		return s
	}
	if err := install(s.dir()); err != nil {
		log.Warning("Cannot finish retaining data files in %s: %v", s.dir(), err)
	}
	s.current.Store(readSet(s.dir()))
	s.sweep()
	s.announce()
	return s
}

func (s *Store) dir() string { return filepath.Join(s.cfg.String("dir"), DirName) }

// Current returns the retained set, or nil. It does no I/O.
func (s *Store) Current() *Set { return s.current.Load() }

func (s *Store) announce() {
	if set := s.Current(); set != nil {
		s.log.Warning("Earlier data files are retained in %s until %s, because %s. If keys are missing, load them with "+
			"'clusternode cluster restore HOST:PORT --from %[1]s --missing-only'", set.Dir, set.Expires.Format(time.RFC3339), set.Reason)
	}
}

// Keep retains the files of d, unless they are empty or the present set ranks at least as high. A failure is only logged:
// a node that cannot make hard links must still be able to replicate.
func (s *Store) Keep(d Data) {
	if !s.enabled.True() {
		return
	}
	s.sweep()
	present := s.Current()
	if present != nil && present.Rank >= d.Rank {
		s.log.Notice("Not retaining the data files although %s: the earlier files in %s take precedence", d.Reason, present.Dir)
		return
	}
	if d.Save != nil && (d.MustSave || present != nil) {
		if err := d.Save(); err != nil {
			s.log.Warning("Cannot save the data set in order to retain it: %v", err)
			d.Rank = Leftover
		}
	}
	if err := s.link(d); err != nil {
		s.log.Warning("Cannot retain the data files in %s although %s: %v", s.dir(), d.Reason, err)
	}
}

func (s *Store) link(d Data) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	set := Set{Reason: d.Reason, Rank: d.Rank, Expires: s.now().Add(lifetime).UTC().Truncate(time.Second), Dir: s.dir()}
	present := s.Current()
	for _, other := range []*Set{present, readSet(set.Dir)} { // they differ after CONFIG SET dir, or if nodes share dir
		if other != nil && other.Rank >= d.Rank && s.now().Before(other.Expires) {
			return nil
		}
	}
	for attempt := 1; ; attempt++ {
		f, err := s.find(d.Format)
		if errors.Is(err, fs.ErrNotExist) || err == nil && f.empty() {
			return nil
		}
		if err == nil {
			err = errors.Join(set.stage(f), install(set.Dir))
		}
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrNotExist) || attempt == linkAttempts {
			return err
		}
	}
	if present != nil && present.Dir != set.Dir {
		s.delete(present, "another set replaces them")
	}
	s.current.Store(readSet(set.Dir))
	s.announce()
	return nil
}

// KeepUnloaded is called at startup for the format that appendonly has kept the node from loading. A later save or
// CONFIG SET appendonly yes would overwrite those files. empty says whether the node has started without keys.
func (s *Store) KeepUnloaded(format Format, empty bool) {
	f, err := s.find(format)
	if err != nil || f.empty() {
		return
	}
	dump, _ := s.find(RDB) // a missing file is older than any other
	switch {
	case format == RDB && empty: // that it is newer means nothing, because a shutdown writes it last
		s.Keep(Data{Format: RDB, Reason: "the node loaded an AOF without keys and ignored the RDB file"})
	case format == AOF && (empty || f.modified().After(dump.modified())):
		s.Keep(Data{Format: AOF, Reason: "the node started with appendonly no and ignored the AOF"})
	}
}

// Run deletes the set when it expires or the disk is short, until stop is closed.
func (s *Store) Run(stop <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			s.sweep()
		case <-stop:
			return
		}
	}
}

func (s *Store) sweep() {
	s.mu.Lock()
	defer s.mu.Unlock()
	set := s.Current()
	if set == nil {
		return
	}
	if gone(set.Dir) {
		s.current.Store(nil)
		return
	}
	if stored := readSet(set.Dir); stored != nil { // a node with the same dir may have replaced it
		set = stored
		s.current.Store(set)
	}
	free, total := s.space(set.Dir)
	switch needed := s.nextSnapshotSize() + min(total/reserveDivisor, maxReserve); {
	case !s.now().Before(set.Expires):
		s.delete(set, "they have expired")
	case total > 0 && free < needed:
		s.delete(set, fmt.Sprintf("the disk has %d bytes free, and the node needs %d", free, needed))
	}
}

func (s *Store) delete(set *Set, why string) {
	err := remove(set.Dir)
	switch {
	case err == nil:
		s.current.Store(nil)
		s.log.Warning("Deleted the retained data files in %s: %s", set.Dir, why)
	case !s.undeletable:
		s.log.Warning("Cannot delete the retained data files in %s although %s: %v", set.Dir, why, err)
	}
	s.undeletable = err != nil
}

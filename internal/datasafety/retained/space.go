package retained

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"clusternode/internal/datasafety/cachefiles"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/vfs"
)

const (
	// The disk is short if the next snapshot would leave less than a twentieth of it free, and less than maxReserve.
	reserveDivisor = 20
	maxReserve     = 1 << 30
	// maxRoutineSets keeps a series of failovers from adding one copy of the data set each.
	maxRoutineSets = 8
	// maxOptionalSets leaves half of those to data that the node cannot leave in place.
	maxOptionalSets = maxRoutineSets / 2
)

func reserve(total int64) int64 { return min(total/reserveDivisor, maxReserve) }

// CountAsFree adds the bytes of temporary files to the free space, so that they never displace a set. Their owner must
// free them before the disk is full. Call it before the store is used.
func (s *Store) CountAsFree(temporary func() int64) { s.temporary = temporary }

// Spare returns the free bytes in dir beyond the next snapshot and the reserve. Cache files may take only those.
func (s *Store) Spare() int64 {
	free, total := s.space(s.cfg.String("dir"))
	if total == 0 { // unknown
		return math.MaxInt64
	}
	return free - s.nextSnapshotSize() - reserve(total)
}

func (s *Store) deleteCacheFiles() (freed int64) {
	return cachefiles.Dir{FS: vfs.OS, Config: s.cfg, Log: s.log}.Delete()
}

// room returns the space in dir that counts as free for sets.
func (s *Store) room(dir string) (free, total int64) {
	var temporary int64
	if s.temporary != nil {
		temporary = s.temporary() // first, so that a file that is freed meanwhile is not missed
	}
	free, total = s.space(dir)
	return free + temporary, total
}

// makeRoom returns an error unless dir has the bytes free that needed returns for the disk's size. It deletes the
// cache files and then the expendable sets if necessary. The caller does not hold mu.
func (s *Store) makeRoom(dir string, needed func(total int64) int64) error {
	for {
		if err := s.checkRoom(dir, needed); err == nil || !s.giveWay() {
			return err
		}
	}
}

// giveWay deletes the oldest expendable set for the sake of a new one, and reports whether it did.
func (s *Store) giveWay() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	sets := s.Sets()
	if at := slices.IndexFunc(sets, (*Set).givesWay); at >= 0 {
		s.delete(sets[at], "a new set needs their place")
	}
	return len(s.Sets()) < len(sets)
}

// checkRoom is makeRoom, but deletes only cache files.
func (s *Store) checkRoom(dir string, needed func(total int64) int64) error {
	free, total := s.room(dir)
	bytes := needed(total)
	if total == 0 || free >= bytes {
		return nil
	}
	freed := s.deleteCacheFiles()
	now, _ := s.room(dir) // another goroutine may have deleted them
	if free = max(free+freed, now); free < bytes {
		return errNoRoom(free)
	}
	return nil
}

// checkCount refuses optional data, and data of which no key is certainly gone, if there are many sets already.
func (s *Store) checkCount(d Data) error {
	routine := d.Rank <= Replaced(0, 0) && !d.MustSave
	if n := len(s.Sets()); routine && n >= maxRoutineSets || d.Optional && n >= maxOptionalSets {
		return fmt.Errorf("%d sets are retained already", n)
	}
	return nil
}

// checkLinks refuses a further set if all sets would take more space than remains. The links need no space now, but the
// files that replace the linked ones do.
func (s *Store) checkLinks(d Data, dir string, size int64) error {
	return s.makeRoom(dir, func(total int64) int64 {
		needed := int64(math.MinInt64)
		if d.MustSave {
			needed = size + s.nextSnapshotSize() + reserve(total)
		}
		if earlier := s.Size(); earlier > 0 {
			needed = max(needed, earlier+2*size)
		}
		return needed
	})
}

// checkCopy refuses a set whose copy of the RDB file would leave no room for the next snapshot.
func (s *Store) checkCopy(f files, dir string) error {
	if !f.live {
		return nil
	}
	size, _ := vfs.OS.Size(f.path(f.snapshot)) // the copy reports an error
	return s.makeRoom(dir, func(total int64) int64 { return 2*size + reserve(total) })
}

// errNoRoom refuses a set. Its value is the free bytes of the disk.
type errNoRoom int64

func (free errNoRoom) Error() string {
	return fmt.Sprintf("the disk has only %d bytes free, which the node needs for its own files", int64(free))
}

// LacksRoom reports whether a set could not be retained for lack of disk space.
func LacksRoom(err error) bool { return errors.As(err, new(errNoRoom)) || vfs.NoRoom(err) }

// limitedWriter writes a new set. It leaves room for the node's next snapshot and the reserve, so that sweep has no reason
// to delete a set. If there are other sets, it also leaves as much space as all of them take. An optional set
// leaves enough for one more set of its size to pass the same check.
type limitedWriter struct {
	store        *Store
	dir          string
	nextSnapshot int64
	optional     bool
	file         io.Writer
	size         int64
}

func (w *limitedWriter) Write(b []byte) (int, error) {
	w.size += int64(len(b))
	err := w.store.makeRoom(w.dir, func(total int64) int64 {
		needed := int64(len(b)) + w.nextSnapshot + reserve(total)
		switch earlier := w.store.Size(); {
		case w.optional:
			further := w.size
			needed += further + (earlier + w.size + further)
		case earlier > 0:
			needed += earlier + w.size
		}
		return needed
	})
	if err != nil {
		return 0, err
	}
	return w.file.Write(b)
}

// idleSweepTicks is the number of seconds between sweeps while there is no set.
const idleSweepTicks = 10

// Run deletes sets when they expire, and cache files and then sets when the disk is short, until stop is closed.
func (s *Store) Run(stop <-chan struct{}) {
	tick := time.NewTimer(time.Second)
	defer tick.Stop()
	for ticks := 0; ; ticks++ {
		select {
		case <-tick.C:
			tick.Reset(osproc.Aligned(time.Second))
			if len(s.Sets()) > 0 || ticks%idleSweepTicks == 0 {
				s.sweep()
			}
		case <-stop:
			return
		}
	}
}

// sweep deletes at most one set for lack of space, because a file system may take a moment to report the freed space.
func (s *Store) sweep() {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := len(s.Sets())
	for _, set := range s.Sets() {
		if gone(set.Dir) || set.Permanent() && !set.Kept && !s.now().Before(set.Expires) {
			s.forget(set)
		} else if set, expired := s.review(set); expired && !set.Permanent() {
			s.delete(set, "they have expired")
		}
	}
	stays := func(set *Set) bool { return wasMoved(set.Dir) && !set.Expendable() }
	sets := slices.DeleteFunc(slices.Clone(s.Sets()), stays)
	if len(s.Sets()) < before {
		return
	}
	// The verdict on a set in doubt decides which one goes first.
	awaitsVerdict := slices.ContainsFunc(sets, (*Set).inDoubt) && !slices.ContainsFunc(sets, (*Set).givesWay)
	if len(sets) == 0 || awaitsVerdict {
		// A running save takes the room of the next snapshot, and deletes the cache files itself if it must.
		free, total := s.space(s.cfg.String("dir"))
		if free < reserve(total) {
			s.deleteCacheFiles()
		}
		return
	}
	set := sets[len(sets)-1] // a later set must not displace an earlier last copy
	if at := slices.IndexFunc(sets, func(o *Set) bool { return o.Rank == Leftover }); at >= 0 {
		set = sets[at]
	}
	if at := slices.IndexFunc(sets, (*Set).givesWay); at >= 0 {
		set = sets[at]
	}
	var needed int64
	err := s.checkRoom(set.Dir, func(total int64) int64 {
		needed = s.nextSnapshotSize() + reserve(total)
		for _, o := range sets {
			if wasDamaged(o.Dir) { // a full resynchronization and the next rewrite may each need as much as the set
				needed = max(needed, 2*o.Bytes)
			}
		}
		return needed
	})
	if err != nil {
		free, _ := s.room(set.Dir)
		s.delete(set, fmt.Sprintf("the disk has %d bytes free, and the node needs %d", free, needed))
	}
}

func (s *Store) forget(set *Set) {
	s.sets.Store(new(slices.DeleteFunc(slices.Clone(s.Sets()), func(o *Set) bool { return o == set })))
}

func (s *Store) delete(set *Set, why string) {
	if stored := readSet(set.Dir); stored != nil && !stored.Expires.Equal(set.Expires) { // a node with the same dir has reused the name
		s.forget(set)
		return
	}
	err := remove(set.Dir)
	switch {
	case err == nil && set.Expendable():
		s.forget(set)
		s.log.Notice("Deleted the earlier data files in %s, which were not needed: %s", set.Dir, why)
	case err == nil:
		s.forget(set)
		s.log.Warning("Deleted the retained data files in %s: %s", set.Dir, why)
	case !s.undeletable:
		s.log.Warning("Cannot delete the retained data files in %s although %s: %v", set.Dir, why, err)
	}
	s.undeletable = err != nil
}

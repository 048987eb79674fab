package retained

import (
	"fmt"
	"io"
	"slices"
	"time"

	"clusternode/internal/sys/osproc"
)

const (
	// The disk is short if the next snapshot would leave less than a twentieth of it free, and less than maxReserve.
	reserveDivisor = 20
	maxReserve     = 1 << 30
	// maxRoutineSets keeps a series of failovers from adding one copy of the data set each.
	maxRoutineSets = 8
)

func reserve(total int64) int64 { return min(total/reserveDivisor, maxReserve) }

// CountAsFree adds the bytes of temporary files to the free space, so that they never displace a set. Their owner must
// free them before the disk is full. Call it before the store is used.
func (s *Store) CountAsFree(temporary func() int64) {
	space := s.space
	s.space = func(dir string) (free, total int64) {
		bytes := temporary() // first, so that a file that is freed meanwhile is not missed
		free, total = space(dir)
		return free + bytes, total
	}
}

// checkCount refuses data of which no key is certainly gone if there are many sets already.
func (s *Store) checkCount(d Data) error {
	routine := d.Rank <= Replaced(0, 0) && !d.MustSave
	if n := len(s.Sets()); routine && n >= maxRoutineSets {
		return fmt.Errorf("%d sets are retained already", n)
	}
	return nil
}

// checkLinks refuses a further set if all sets would take more space than remains. The links need no space now, but the
// files that replace the linked ones do.
func (s *Store) checkLinks(d Data, dir string, size int64) error {
	free, total := s.space(dir)
	if d.MustSave && total > 0 && free-size < s.nextSnapshotSize()+reserve(total) {
		return errNoRoom(free)
	}
	if earlier := s.Size(); total > 0 && earlier > 0 && free-size < earlier+size {
		return errNoRoom(free)
	}
	return nil
}

func errNoRoom(free int64) error {
	return fmt.Errorf("the disk has only %d bytes free, which the node needs for its own files", free)
}

// limitedWriter writes a new set. It leaves room for the node's next snapshot and the reserve, so that sweep has no reason
// to delete a set. If there are other sets, it also leaves as much space as all of them take.
type limitedWriter struct {
	store        *Store
	dir          string
	nextSnapshot int64
	file         io.Writer
	size         int64
}

func (w *limitedWriter) Write(b []byte) (int, error) {
	w.size += int64(len(b))
	free, total := w.store.space(w.dir)
	needed := w.nextSnapshot + reserve(total)
	if earlier := w.store.Size(); earlier > 0 {
		needed += earlier + w.size
	}
	if total > 0 && free-int64(len(b)) < needed {
		return 0, errNoRoom(free)
	}
	return w.file.Write(b)
}

// Run deletes sets when they expire or the disk is short, until stop is closed.
func (s *Store) Run(stop <-chan struct{}) {
	tick := time.NewTimer(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			tick.Reset(osproc.Aligned(time.Second))
			s.sweep()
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
		expired := !s.now().Before(set.Expires)
		if gone(set.Dir) || expired && set.Permanent() {
			s.forget(set)
		} else if expired {
			s.delete(set, "they have expired")
		}
	}
	sets := slices.DeleteFunc(slices.Clone(s.Sets()), (*Set).Permanent)
	if len(sets) == 0 || len(s.Sets()) < before {
		return
	}
	set := sets[len(sets)-1] // a later set must not displace an earlier last copy
	if at := slices.IndexFunc(sets, func(o *Set) bool { return o.Rank == Leftover }); at >= 0 {
		set = sets[at]
	}
	free, total := s.space(set.Dir)
	if needed := s.nextSnapshotSize() + reserve(total); total > 0 && free < needed {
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
	case err == nil:
		s.forget(set)
		s.log.Warning("Deleted the retained data files in %s: %s", set.Dir, why)
	case !s.undeletable:
		s.log.Warning("Cannot delete the retained data files in %s although %s: %v", set.Dir, why, err)
	}
	s.undeletable = err != nil
}

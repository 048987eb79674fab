package tracking

import "math"

// Usage is an upper estimate of the bytes that one client has added to a table.
type Usage uint32

// keyOverhead is roughly what a key with one item costs beyond its name, in bytes.
const keyOverhead = 32

// Add counts a new item for the key.
func (u *Usage) Add(key []byte) {
	*u = Usage(min(uint64(*u)+uint64(len(key))+keyOverhead, math.MaxUint32))
}

// A sweep is due when the retired items may take minSweep bytes and 1/sweepShare of the table. The cost of sweeping
// is thus proportional to that of adding the items.
const (
	minSweep   = 256 << 10
	sweepShare = 4
)

// Retire notes that a client with that usage has stopped tracking. If it reports true, the caller must call Sweep.
func (t *Table) Retire(u Usage) bool {
	t.retired.Add(int64(u))
	return t.claimSweep()
}

func (t *Table) claimSweep() bool {
	return t.retired.Load() >= max(minSweep, t.Bytes()/sweepShare) && t.sweeping.CompareAndSwap(false, true)
}

// Sweep removes the items of the clients for which tracks reports false, until no further sweep is due.
// tracks is called with a shard locked, so a client that starts tracking again cannot lose a new item.
func (t *Table) Sweep(tracks func(Client) bool) {
	for again := true; again; again = t.claimSweep() {
		t.retired.Store(0)
		for i := range t.shards {
			s := &t.shards[i]
			s.mu.Lock()
			keys, items, bytes := s.keys, s.items, s.bytes()
			s.sweep(tracks)
			keys, items, bytes = s.keys-keys, s.items-items, s.bytes()-bytes
			s.mu.Unlock()
			t.items.Add(int64(items))
			t.count(keys, bytes)
		}
		t.sweeping.Store(false)
	}
}

func (s *shard) sweep(tracks func(Client) bool) {
	keys := s.keys
	for i, e := range s.index {
		if e != 0 && s.filter(s.place(i), tracks) == 0 {
			s.index[i] = 0
			s.keys--
		}
	}
	if s.keys == 0 {
		s.reset()
		return
	}
	if s.keys < keys { // the cleared entries have broken the probe sequences
		size := len(s.index)
		for size > minIndex && s.keys*4 < size {
			size /= 2
		}
		s.resize(size)
	}
	if cap(s.log) > max(2*(len(s.log)-s.dead), minLog) {
		s.rewrite(0)
	}
}

// filter shrinks a block to the items of the clients that track, and returns their number.
func (s *shard) filter(block int, tracks func(Client) bool) (kept int) {
	count, size, key := s.count(block), s.size(block), s.key(block)
	for j := range count {
		if c := s.itemAt(block, j); tracks(c) {
			s.setWord(block+blockHead+kept*unit, uint32(c))
			kept++
		}
	}
	s.items -= count - kept
	if kept == 0 {
		s.dead += size
		return 0
	}
	s.setWord(block+unit, uint32(kept))
	copy(s.key(block), key)
	s.dead += size - s.size(block)
	return kept
}

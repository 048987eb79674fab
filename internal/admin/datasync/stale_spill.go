package datasync

import "hash/maphash"

// spilledKeys are the stale keys whose names do not fit in memory. A backlog of the stream can have millions. The names
// wait in a file, and a Bloom filter stands for them. A key that it reports wrongly only becomes stale too.
type spilledKeys struct {
	filter  []uint64 // nil while there are none
	waiting KeyList
	copied  *staleCopy // the last copy of waiting keys; it has no names
}

const filterBits = 1 << 25

var filterSeed = maphash.MakeSeed()

func filterPositions(key []byte) [2]uint64 {
	sum := maphash.Bytes(filterSeed, key)
	return [2]uint64{sum % filterBits, sum >> 32 % filterBits}
}

func (s *spilledKeys) mayHave(key []byte) bool {
	if s.filter == nil {
		return false
	}
	at := filterPositions(key)
	return s.filter[at[0]/64]>>(at[0]%64)&(s.filter[at[1]/64]>>(at[1]%64))&1 == 1
}

func (s *spilledKeys) add(key string) {
	if s.filter == nil {
		s.filter = make([]uint64, filterBits/64)
	}
	for _, at := range filterPositions([]byte(key)) {
		s.filter[at/64] |= 1 << (at % 64)
	}
	s.waiting.Add(key)
}

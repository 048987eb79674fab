package compression

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"clusternode/slots"
)

// A Candidate is a key whose value may be compressible. The hash identifies it.
type Candidate struct {
	Hash  uint64
	Bytes int32 // of the value
	Slot  slots.Slot
	Read  bool // it is plain because of reads, and has not changed
}

const (
	// A batch has at most batchKeys candidates, and ends with the one that reaches batchBytes.
	batchKeys  = 16
	batchBytes = 16 << 10
	// turnKeys is how many candidates of one database are taken in a row, so that encoders rarely change dictionaries.
	turnKeys = 512
	// filterSize is the number of hashes that a Queue remembers, to keep a frequently written key from filling it.
	filterSize = 4096
)

var seed = maphash.MakeSeed()

// A Queue holds the candidates of each database D in the order of their arrival. The zero value is usable, and it is
// safe for concurrent use.
type Queue[D comparable] struct {
	keys   atomic.Int64
	bytes  atomic.Int64
	filter atomic.Pointer[[filterSize]atomic.Uint64]

	mu    sync.Mutex
	lists map[D][]Candidate
	turns []D // the keys of lists; the first has its turn
	taken int // in this turn
}

// Len returns the number of candidates.
func (q *Queue[D]) Len() int { return int(q.keys.Load()) }

// Bytes returns the total length of their values.
func (q *Queue[D]) Bytes() int64 { return q.bytes.Load() }

// filterEntry returns the place of a key in the filter, and its mark there.
func (q *Queue[D]) filterEntry(db D, c Candidate) (place *atomic.Uint64, mark uint64) {
	if q.filter.Load() == nil {
		q.filter.CompareAndSwap(nil, new([filterSize]atomic.Uint64))
	}
	mark = c.Hash + maphash.Comparable(seed, db)
	return &q.filter.Load()[mark%filterSize], mark
}

// Push adds a candidate. It may leave out one that is in the queue already.
func (q *Queue[D]) Push(db D, c Candidate) {
	place, mark := q.filterEntry(db, c)
	if place.Load() == mark {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	place.Store(mark)
	if q.lists == nil {
		q.lists = map[D][]Candidate{}
	}
	list := q.lists[db]
	if list == nil {
		q.turns = append(q.turns, db)
	}
	q.lists[db] = append(list, c)
	q.keys.Add(1)
	q.bytes.Add(int64(c.Bytes))
}

// Batch is the buffer for Take.
type Batch [batchKeys]Candidate

// Take removes the oldest few candidates of one database. The list is empty if the queue is.
func (q *Queue[D]) Take(buf *Batch) (db D, taken []Candidate) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.turns) == 0 {
		return db, nil
	}
	db = q.turns[0]
	list := q.lists[db]
	n, bytes := 0, 0
	for ; n < min(len(list), batchKeys) && bytes < batchBytes; n++ {
		buf[n] = list[n]
		bytes += int(list[n].Bytes)
		place, mark := q.filterEntry(db, list[n])
		place.CompareAndSwap(mark, 0)
	}
	q.keys.Add(-int64(n))
	q.bytes.Add(-int64(bytes))
	q.lists[db] = list[n:]
	q.taken += n
	switch {
	case n == len(list):
		delete(q.lists, db)
		q.turns, q.taken = q.turns[1:], 0
	case q.taken >= turnKeys:
		q.turns, q.taken = append(q.turns[1:], db), 0
	}
	return db, buf[:n]
}

// Clear removes all candidates.
func (q *Queue[D]) Clear() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lists, q.turns, q.taken = nil, nil, 0
	q.keys.Store(0)
	q.bytes.Store(0)
	if filter := q.filter.Load(); filter != nil {
		for i := range filter {
			filter[i].Store(0)
		}
	}
}

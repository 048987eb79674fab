package series

import (
	"iter"
	"math"
	"slices"
	"sync"

	"clusternode/internal/datatype/timeseries/chunk"
)

const (
	// forwardBatch is short, so that little is decoded beyond the end of a range.
	forwardBatch = 256
	// reverseBatch is long, because all batches of a chunk but the last are decoded twice.
	reverseBatch = 4096
)

// reader has the buffers for decoding.
type reader struct {
	chunk.Decoder
	times  [reverseBatch]int64
	values [reverseBatch]float64
}

var readers = sync.Pool{New: func() any { return new(reader) }}

func newReader() *reader   { return readers.Get().(*reader) }
func (r *reader) release() { readers.Put(r) }

// next decodes up to n samples and returns those in a range. It reports whether the chunk may have more of them.
func (r *reader) next(n int, from, to int64) (times []int64, values []float64, more bool) {
	n = r.Read(r.times[:n], r.values[:n])
	start, end := 0, n
	if r.times[0] < from {
		start, _ = slices.BinarySearch(r.times[:n], from)
	}
	if r.times[n-1] > to {
		end, _ = slices.BinarySearch(r.times[:n], to+1)
	}
	return r.times[start:end], r.values[start:end], end == n && r.Left() > 0
}

func (r *reader) forward(from, to int64, yield func([]int64, []float64) bool) bool {
	for {
		times, values, more := r.next(forwardBatch, from, to)
		if len(times) > 0 && !yield(times, values) {
			return false
		}
		if !more {
			return true
		}
	}
}

func (r *reader) backward(from, to int64, yield func([]int64, []float64) bool) bool {
	start := r.Decoder
	times, values, more := r.next(reverseBatch, from, to)
	if more {
		if !r.backward(from, to, yield) {
			return false
		}
		if len(times) > 0 { // the later batches have overwritten this one
			r.Decoder = start
			r.next(reverseBatch, from, to)
		}
	}
	slices.Reverse(times)
	slices.Reverse(values)
	return len(times) == 0 || yield(times, values)
}

// Batches yields the timestamps and values in an inclusive range, in descending order if reverse is set.
// It does not apply the retention. A batch is not empty, may be overwritten, and is valid until the next.
func (s Series) Batches(from, to int64, reverse bool) iter.Seq2[[]int64, []float64] {
	return func(yield func([]int64, []float64) bool) { s.scan(from, to, reverse, yield) }
}

func (s Series) scan(from, to int64, reverse bool, yield func([]int64, []float64) bool) {
	if last, ok := s.Last(); !ok || from > min(to, last.Time) {
		return
	}
	r := newReader()
	defer r.release()
	open := func(i int) (overlaps bool) {
		c := s.chunk(i)
		if overlaps = c.First <= to && c.Last >= from; overlaps {
			r.Reset(&c)
		}
		return overlaps
	}
	first, last := s.find(from), s.find(to)
	for i := range last - first + 1 {
		if reverse {
			if open(last-i) && !r.backward(from, to, yield) {
				return
			}
		} else if open(first+i) && !r.forward(from, to, yield) {
			return
		}
	}
}

// Get returns the value at a timestamp. It does not apply the retention.
func (s Series) Get(t int64) (float64, bool) {
	if last, ok := s.Last(); t == last.Time {
		return last.Value, ok
	}
	for _, values := range s.Batches(t, t, false) {
		return values[0], true
	}
	return 0, false
}

// Estimate counts the samples of the chunks that overlap an inclusive range, until it reaches limit.
func (s Series) Estimate(from, to int64, limit int) (samples int) {
	for i, tail := s.find(from), s.tailIndex(); i <= tail && samples < limit; i++ {
		h := s.head(i)
		if h.First > to {
			break
		}
		if h.Last >= from {
			samples += int(h.Count)
		}
	}
	return samples
}

// Retained returns the number of samples within the retention, and the first of their timestamps or 0.
func (s Series) Retained() (count int, first int64) {
	count, first = s.Len(), s.head(0).First
	horizon := s.Horizon()
	if horizon <= first {
		return count, first
	}
	edge := s.find(horizon)
	for i := range edge {
		count -= int(s.head(i).Count)
	}
	for times := range s.Batches(s.head(edge).First, math.MaxInt64, false) {
		expired, _ := slices.BinarySearch(times, horizon)
		if count -= expired; expired < len(times) {
			first = times[expired]
			break
		}
	}
	return count, first
}

// ChunkInfo describes a chunk for TS.INFO DEBUG.
type ChunkInfo struct {
	First, Last int64 // timestamps; 0 without samples
	Samples     int
	Size        int // the capacity in bytes, of which only the used part takes memory
}

// Chunks yields the chunks in order.
func (s Series) Chunks() iter.Seq[ChunkInfo] {
	return func(yield func(ChunkInfo) bool) {
		for i := range s.ChunkCount() {
			if h := s.head(i); !yield(ChunkInfo{h.First, h.Last, int(h.Count), int(h.Size)}) {
				return
			}
		}
	}
}

package topk

import (
	"encoding/binary"
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
)

// keeper has the head: k 4 | width 4 | depth 4 | decay 8 | sequence number 4 | used bytes of the text 4.
// Its data is the rows of buckets, the heap and the text, which holds the items.
type keeper struct {
	sketch.Store
	dimensions
}

const (
	paramsSize = 20
	headSize   = 28
	bucketSize = 8
)

var le = binary.LittleEndian

type dimensions struct{ k, width, depth int }

// emptySize is the size of the data without items. It exceeds sketch.MaxSize if the dimensions are too large.
func (d dimensions) emptySize() int {
	return sketch.Size(d.width, d.depth, bucketSize) + sketch.Size(d.k, entrySize)
}

func (d dimensions) head(decay float64) []byte {
	h := make([]byte, headSize)
	le.PutUint32(h, uint32(d.k))
	le.PutUint32(h[4:], uint32(d.width))
	le.PutUint32(h[8:], uint32(d.depth))
	le.PutUint64(h[12:], math.Float64bits(decay))
	return h
}

func (t *keeper) view(v datatype.Value) *keeper {
	t.View(v, headSize)
	t.dimensions = dimensions{int(le.Uint32(t.Head)), int(le.Uint32(t.Head[4:])), int(le.Uint32(t.Head[8:]))}
	return t
}

func view(v datatype.Value) *keeper { return new(keeper).view(v) }

func (t *keeper) decay() float64       { return math.Float64frombits(le.Uint64(t.Head[12:])) }
func (t *keeper) sequence() uint32     { return le.Uint32(t.Head[20:]) }
func (t *keeper) setSequence(n uint32) { le.PutUint32(t.Head[20:], n) }
func (t *keeper) textUsed() int        { return int(le.Uint32(t.Head[24:])) }
func (t *keeper) setTextUsed(n int)    { le.PutUint32(t.Head[24:], uint32(n)) }
func (t *keeper) heapStart() int       { return t.width * t.depth * bucketSize }
func (t *keeper) textStart() int       { return t.heapStart() + t.k*entrySize }

type bucket struct{ fingerprint, count uint32 }

func bucketIn(b []byte) bucket { return bucket{le.Uint32(b), le.Uint32(b[4:])} }
func (b bucket) put(to []byte) { le.PutUint64(to, uint64(b.fingerprint)|uint64(b.count)<<32) }

func fingerprintOf(item []byte) uint32 {
	hash := [...]uint32{1919}
	sketch.Murmur2(item, hash[:])
	return hash[0]
}

// count is 0 for an item in the heap whose buckets have decayed below the heap's minimum.
func (t *keeper) count(item []byte) (most uint32) {
	fingerprint := fingerprintOf(item)
	for _, cell := range new(sketch.Cells).Locate(item, t.width, t.depth) {
		if b := bucketIn(t.At(int(cell) * bucketSize)); b.fingerprint == fingerprint {
			most = max(most, b.count)
		}
	}
	if most > 0 && most < t.countAt(0) && t.find(item, fingerprint) >= 0 {
		return 0
	}
	return most
}

// add appends the item that has left the heap to buf, or returns nil. It changes nothing if it fails.
func (t *keeper) add(body datatype.Body, item []byte, increment uint32, buf []byte) (expelled []byte, err error) {
	type update struct {
		at int
		bucket
	}
	updates := make([]update, 0, 8)
	for _, cell := range new(sketch.Cells).Locate(item, t.width, t.depth) { // a loop of its own lets the cache misses overlap
		at := int(cell) * bucketSize
		updates = append(updates, update{at, bucketIn(t.At(at))})
	}
	decay := decayOf(t.decay())
	best := bucket{fingerprint: fingerprintOf(item)}
	random := generator(t.sequence())<<32 | generator(best.fingerprint)
	for i := range updates {
		u := &updates[i]
		if u.count == 0 || u.fingerprint == best.fingerprint {
			u.bucket = bucket{best.fingerprint, uint32(min(uint64(u.count)+uint64(increment), math.MaxUint32))}
		} else {
			u.bucket = decay.apply(u.bucket, bucket{best.fingerprint, increment}, &random)
		}
		if u.fingerprint == best.fingerprint {
			best.count = max(best.count, u.count)
		}
	}
	for i := 0; t.Shared() && i < len(updates) && err == nil; i++ {
		err = t.Own(updates[i].at, bucketSize)
	}
	if err == nil && best.count >= t.countAt(0) {
		expelled, err = t.rank(body, item, best, buf)
	}
	if err != nil {
		return nil, err
	}
	for _, u := range updates {
		u.put(t.At(u.at))
	}
	t.setSequence(t.sequence() + 1)
	return expelled, nil
}

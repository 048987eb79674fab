package tdigest

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"unsafe"

	"clusternode/internal/datatype"
)

const (
	defaultCompression = 100
	maxCompression     = 1 << 28
	maxWeight          = 1 << 62
)

// In this package, a conversion around a product prevents a fused multiply-add, which only some processors have.

// centroid has an integer weight.
type centroid struct{ mean, weight float64 }

type head struct {
	compression, merges, count int64
	min, max                   float64
	weight                     float64 // of all centroids
}

// A body is a head and its centroids as they are in memory, but not aligned. Unused bytes may follow.
const (
	headSize     = int(unsafe.Sizeof(head{}))
	centroidSize = int(unsafe.Sizeof(centroid{}))
)

func (h *head) bytes() []byte { return (*[headSize]byte)(unsafe.Pointer(h))[:] }

func bytesOf(c []centroid) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(c))), len(c)*centroidSize)
}

func headOf(body []byte) (h head) {
	copy(h.bytes(), body)
	return h
}

// capacity is the number of centroids and buffered observations for which Redis has room.
func (h *head) capacity() int { return 6*int(h.compression) + 10 }

// digest is a working copy of a value.
type digest struct {
	head
	centroids []centroid
	buffer    []centroid // not yet merged, but part of the weight
}

var pool = sync.Pool{New: func() any { return new(digest) }}

// newDigest returns an empty digest, which the caller should release.
func newDigest(compression int64) *digest {
	d := pool.Get().(*digest)
	d.head = head{compression: compression, min: math.MaxFloat64, max: -math.MaxFloat64}
	d.centroids, d.buffer = d.centroids[:0], d.buffer[:0]
	return d
}

func (d *digest) release() { pool.Put(d) }

// load is newDigest with the content of a body.
func load(body []byte) *digest {
	d := newDigest(0)
	copy(d.bytes(), body)
	d.centroids = slices.Grow(d.centroids, int(d.count))[:d.count]
	copy(bytesOf(d.centroids), body[headSize:])
	return d
}

func (d *digest) size() int { return headSize + len(d.centroids)*centroidSize }

// store changes nothing if it fails. The buffer must be empty.
func (d *digest) store(b datatype.Body) (err error) {
	body := b.Value()
	if size := d.size(); size > len(body) || size < len(body)/2 {
		if body, err = b.Resize(size + size/8); err != nil {
			return err
		}
	}
	d.count = int64(len(d.centroids))
	copy(body, d.bytes())
	copy(body[headSize:], bytesOf(d.centroids))
	return nil
}

func (d *digest) add(c centroid) {
	if len(d.centroids)+len(d.buffer) >= d.capacity()-1 {
		d.flush()
	}
	if c.mean < d.min {
		d.min = c.mean
	}
	if c.mean > d.max {
		d.max = c.mean
	}
	d.buffer = append(d.buffer, c)
	d.weight += c.weight
}

// absorb adds the centroids of a body.
func (d *digest) absorb(body []byte) {
	from := load(body)
	defer from.release()
	for _, c := range from.centroids {
		d.add(c)
	}
	d.flush()
}

// flush merges the buffer into the centroids.
func (d *digest) flush() {
	if len(d.buffer) == 0 {
		return
	}
	slices.SortFunc(d.buffer, func(a, b centroid) int {
		switch {
		case a.mean < b.mean:
			return -1
		case a.mean > b.mean:
			return 1
		}
		return cmp.Compare(a.weight, b.weight)
	})
	old := len(d.centroids)
	all := append(d.centroids, d.buffer...)
	for i, c := range slices.Backward(d.buffer) {
		const stride = 16
		end := old
		for old >= stride && all[old-stride].mean > c.mean {
			old -= stride
		}
		for old > 0 && all[old-1].mean > c.mean {
			old--
		}
		copy(all[old+i+1:], all[old:end])
		all[old+i] = c
	}
	d.centroids, d.buffer = all, d.buffer[:0]
	if d.weight > 1 {
		d.compress()
	}
}

// compress joins neighbors whose combined weight is within a limit that is proportional to q(1-q) at both of their ends.
func (d *digest) compress() {
	total, all := d.weight, d.centroids
	scale := float64(d.compression) * total / (2 * math.Pi * math.Log(total))
	fits := func(before, weight float64) bool {
		after, z := before+weight, weight*scale
		return z <= before*(total-before) && z <= after*(total-after)
	}
	n, before := 0, 0.0
	for ; n+1 < len(all) && !fits(before, all[n].weight+all[n+1].weight); n++ { // these stay in place
		before += all[n].weight
	}
	current := all[n]
	for _, next := range all[n+1:] {
		if weight := current.weight + next.weight; fits(before, weight) {
			mean := current.mean + (next.mean-current.mean)*next.weight/weight
			if !isFinite(mean) {
				mean = blend(current.mean, next.mean, next.weight/weight)
			}
			current = centroid{mean, weight}
			continue
		}
		all[n] = current
		n++
		before += current.weight
		current = next
	}
	all[n] = current
	d.centroids = all[:n+1]
	d.merges++
}

// blend returns the point at a fraction of the way from low to high. It cannot overflow.
func blend(low, high, fraction float64) float64 {
	return max(low, min(high, float64(low*(1-fraction))+float64(high*fraction)))
}

func isFinite(f float64) bool { return math.Abs(f) <= math.MaxFloat64 }

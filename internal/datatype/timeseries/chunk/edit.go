package chunk

import (
	"math"
	"slices"
)

// MaxSize is the largest capacity that Load accepts. Late samples make a chunk grow beyond its initial size.
const MaxSize = 2 << 20

// compressedStep is how many bytes a full compressed chunk grows by.
const compressedStep = 32

// Add is Append for a chunk on the Go heap. It raises the capacity as needed.
func (c *Chunk) Add(t int64, v float64) {
	words := slices.Grow(c.Words, MaxGrowth)
	for !c.Append(words[:cap(words)], t, v) {
		if c.Uncompressed {
			c.Size += SampleSize
		} else {
			c.Size += compressedStep
		}
	}
	c.Words = words[:c.WordBytes()]
}

// A Resolver returns the value for a timestamp that already has one.
type Resolver func(old float64) (float64, error)

// With returns a copy of c in which the timestamp t has the value v, or that of resolve if c has t.
func (d *Decoder) With(c *Chunk, t int64, v float64, resolve Resolver) (edited Chunk, err error) {
	edited = d.before(c, t)
	var next [1]int64
	var nextValue [1]float64
	hasNext := d.Left() > 0 && d.Read(next[:], nextValue[:]) == 1
	if hasNext && next[0] == t {
		if v, err = resolve(nextValue[0]); err != nil {
			return Chunk{}, err
		}
	}
	edited.Add(t, v)
	if hasNext && next[0] > t {
		edited.Add(next[0], nextValue[0])
	}
	d.copyAfter(&edited, t, math.MaxInt)
	return edited, nil
}

// Without returns a copy of c without the samples in an inclusive range.
func (d *Decoder) Without(c *Chunk, from, to int64) Chunk {
	edited := d.before(c, from)
	d.copyAfter(&edited, to, math.MaxInt)
	return edited
}

// Split returns the halves of a chunk of at least two samples. Their capacities are those that Redis chooses.
func (d *Decoder) Split(c *Chunk) []Chunk {
	d.Reset(c)
	halves := make([]Chunk, 2)
	for i := range halves {
		half := New(c.Size, c.Uncompressed)
		d.copyAfter(&half, -1, int(c.Count+1)/2)
		half.Size = (half.Bits + 7) / 8
		if !c.Uncompressed {
			half.Size = (half.Size+1)&^7 + 8
		}
		halves[i] = half
	}
	return halves
}

// before copies the samples of c before t without encoding them again, and moves past them.
func (d *Decoder) before(c *Chunk, t int64) Chunk {
	d.Reset(c)
	d.SkipBefore(t)
	prefix := d.consumed()
	prefix.Words = append(make([]byte, 0, len(c.Words)+3*MaxGrowth), prefix.Words...)
	return prefix
}

// copyAfter reads up to limit samples, and adds those after t to c.
func (d *Decoder) copyAfter(c *Chunk, t int64, limit int) {
	var times [batchSize]int64
	var values [batchSize]float64
	for limit > 0 && d.Left() > 0 {
		n := d.Read(times[:min(limit, batchSize)], values[:])
		for i := range n {
			if times[i] > t {
				c.Add(times[i], values[i])
			}
		}
		limit -= n
	}
}

package striped

import (
	"sync/atomic"
	_ "unsafe" // for go:linkname
)

const (
	// Step bounds the error of Estimate for each other processor that has changed the counter.
	Step = 16 << 10
	// maxParts is the number of processors from which some share a part.
	maxParts = 32
)

// Counter is an integer. The zero value is 0.
type Counter struct {
	_        [64]byte
	reported atomic.Int64 // the sum of the parts' reported values
	used     atomic.Int32 // the parts from this index on are 0
	_        [116]byte
	parts    [maxParts]part
}

// part has two cache lines, because CPUs fetch them in pairs.
type part struct {
	value, reported atomic.Int64
	_               [112]byte
}

// The runtime keeps these two for other packages; see go.dev/issue/67401.

//go:linkname procPin runtime.procPin
func procPin() int

//go:linkname procUnpin runtime.procUnpin
func procUnpin()

// ownPart returns the index of the current processor's part. The goroutine may move at any time, which only costs speed.
func ownPart() int32 {
	processor := procPin()
	procUnpin()
	return int32(uint(processor) % maxParts)
}

// Add adds n, which may be negative.
func (c *Counter) Add(n int64) { c.addTo(ownPart(), n) }

func (c *Counter) addTo(i int32, n int64) {
	for used := c.used.Load(); used <= i; used = c.used.Load() {
		c.used.CompareAndSwap(used, i+1)
	}
	p := &c.parts[i]
	p.value.Add(n)
	for {
		reported := p.reported.Load()
		change := p.value.Load() - reported
		if -Step < change && change < Step {
			return
		}
		if p.reported.CompareAndSwap(reported, reported+change) {
			c.reported.Add(change)
		}
	}
}

// Sum returns the value. It may include only some of the concurrent additions.
func (c *Counter) Sum() (sum int64) {
	for i := range c.used.Load() {
		sum += c.parts[i].value.Load()
	}
	return sum
}

// Estimate returns the value, without the last small additions of other processors.
func (c *Counter) Estimate() int64 { return c.estimateFor(ownPart()) }

func (c *Counter) estimateFor(i int32) int64 {
	p := &c.parts[i]
	return c.reported.Load() + p.value.Load() - p.reported.Load()
}

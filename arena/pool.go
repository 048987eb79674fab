package arena

import (
	"errors"
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/internal/sys/striped"
)

// ErrFull is returned when the system has no more memory to give, or the pool
// is at its limit.
var ErrFull = errors.New("arena: out of memory")

const (
	granule      = 4 << 10
	chunkBytes   = 4 << 20
	chunkGrains  = chunkBytes / granule
	pageGrains   = pageBytes / granule
	maxRunGrains = 512       // longer blocks are mappings of their own
	deadLimit    = 128 << 20 // bytes of free mappings that wait for Trim; see limitDead
)

func granules(size int) int { return (size + granule - 1) / granule }

// PoolOptions configure a Pool.
type PoolOptions struct {
	// Limit is the most bytes that may be in use at once; 0 is no limit.
	Limit int64
	// Poison fills freed blocks and checks them when they are handed out
	// again: for tests.
	Poison bool
}

// Pool is where arenas get their pages and large blocks. It may be used by
// many arenas at once.
type Pool struct {
	limit   int64
	poison  bool
	summing atomic.Bool // see counting.go
	sum     striped.Counter

	// The lenders of the arenas from NewShared and from NewSmall, created on first use.
	movable, fixed func() *lenders

	mu       sync.Mutex
	zones    []zone
	chunks   []*chunk  // all that were opened
	vacant   runIndex  // all free runs
	warm     runIndex  // the free runs that are backed by memory
	dead     []mapping // of their own, free, not unmapped yet
	deadSize int64     // bytes of those
	clearing bool      // a goroutine unmaps what is above deadLimit
	own      map[unsafe.Pointer]int
	sweep    int // where Trim goes on, index into chunks
	closed   bool

	stats  PoolStats
	demand demand

	sys system // constant
}

// PoolStats are bytes.
type PoolStats struct {
	Used     int64 // pages, runs and mappings handed out
	Spare    int64 // free but still backed by memory
	Opened   int64 // chunks and mappings that may be written
	Reserved int64 // address space
}

type mapping struct {
	p      unsafe.Pointer
	size   int
	period int // of Pool.demand, in which it was freed
}

// NewPool makes a pool; it takes no memory yet.
func NewPool(o PoolOptions) *Pool {
	p := &Pool{sys: hostSystem, limit: o.Limit, poison: o.Poison, own: make(map[unsafe.Pointer]int)}
	create := func() *lenders { return newLenders(p) }
	p.movable, p.fixed = sync.OnceValue(create), sync.OnceValue(create)
	return p
}

// Stats returns the sums as of now.
func (p *Pool) Stats() PoolStats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stats
}

// Close gives everything back, whoever still uses it.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, z := range p.zones {
		p.sys.unmap(z.base, z.size)
	}
	for at, size := range p.own {
		p.sys.unmap(at, size)
	}
	for _, m := range p.dead {
		p.sys.unmap(m.p, m.size)
	}
	p.zones, p.chunks, p.own, p.dead = nil, nil, nil, nil
	p.vacant, p.warm = runIndex{}, runIndex{}
	p.stats, p.closed = PoolStats{}, true
}

// span is a run or a mapping: what a page or a large block lies in.
type span struct {
	p     unsafe.Pointer
	chunk *chunk // nil: a mapping of its own
}

// large takes room for a page or a large block of n granules. With fresh, one above
// maxRunGrains comes from the system, so it is all zero.
func (p *Pool) large(n int, fresh bool) (span, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n <= maxRunGrains {
		return p.run(n)
	}
	size := n * granule
	if p.closed || p.overLimit(size) {
		return span{}, ErrFull
	}
	if !fresh {
		if at := p.reuse(size); at != nil {
			return span{p: at}, nil
		}
		if p.closed { // reuse released the lock
			return span{}, ErrFull
		}
	}
	at, err := p.sys.mapOwn(size)
	if err != nil {
		return span{}, ErrFull
	}
	p.own[at] = size
	p.use(int64(size))
	p.stats.Opened += int64(size)
	p.stats.Reserved += int64(size)
	return span{p: at}, nil
}

func (p *Pool) overLimit(size int) bool {
	return p.limit > 0 && p.stats.Used+int64(size) > p.limit
}

// run takes n granules from a chunk. It prefers those that are backed by memory, which cause no
// page faults and do not add to the resident size.
func (p *Pool) run(n int) (span, error) {
	if p.closed || p.overLimit(n*granule) {
		return span{}, ErrFull
	}
	from := p.warm.find(n)
	if from == nil {
		from = p.vacant.find(n)
	}
	if from == nil {
		c := p.newChunk()
		if c == nil {
			return span{}, ErrFull
		}
		from = &c.vacant
	}
	c, at := from.chunk, from.bestFit(n)
	spare := c.take(at, n)
	p.use(int64(n) * granule)
	p.stats.Spare -= int64(spare) * granule
	return span{unsafe.Add(c.base, at*granule), c}, nil
}

// free takes a span of n granules back.
func (p *Pool) free(s span, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return
	}
	if s.chunk == nil {
		p.bury(s.p, n*granule)
		return
	}
	p.stats.Used -= int64(n) * granule
	c := s.chunk
	spare := c.give(int(uintptr(s.p)-uintptr(c.base))/granule, n)
	p.stats.Spare += int64(spare) * granule
}

// bury frees a mapping. It stays mapped until it is reused or trimmed.
func (p *Pool) bury(at unsafe.Pointer, size int) {
	delete(p.own, at)
	p.dead = append(p.dead, mapping{at, size, p.demand.period})
	p.deadSize += int64(size)
	p.stats.Used -= int64(size)
	p.stats.Spare += int64(size)
	p.limitDead()
}

// limitDead sees to it that no more than deadLimit bytes of free mappings wait for Trim. The
// system takes some 100 ms for a gigabyte, so a goroutine does it; who frees more in the
// meantime helps.
func (p *Pool) limitDead() {
	if p.clearing || p.deadSize <= deadLimit {
		p.unmapDead(deadLimit)
		return
	}
	p.clearing = true
	go func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.unmapDead(deadLimit)
		p.clearing = false
	}()
}

// unmapDead gives free mappings back, the oldest first, until no more than keep
// bytes are left. The lock is not held during system calls.
func (p *Pool) unmapDead(keep int64) {
	for len(p.dead) > 0 && p.deadSize > keep {
		m := p.dead[0]
		p.dead = p.dead[1:]
		p.deadSize -= int64(m.size)
		p.mu.Unlock()
		p.sys.unmap(m.p, m.size)
		p.mu.Lock()
		if p.closed {
			return
		}
		p.stats.Spare -= int64(m.size)
		p.stats.Opened -= int64(m.size)
		p.stats.Reserved -= int64(m.size)
	}
}

// newChunk opens a chunk.
func (p *Pool) newChunk() *chunk {
	z := p.zoneWithRoom()
	if z == nil {
		return nil
	}
	base := unsafe.Add(z.base, z.opened)
	if p.sys.open(base, chunkBytes) != nil {
		return nil
	}
	z.opened += chunkBytes
	p.stats.Opened += chunkBytes
	c := &chunk{base: base, sysPage: granules(p.sys.pageSize)}
	c.vacant = runs{chunk: c, index: &p.vacant}
	c.warm = runs{chunk: c, index: &p.warm}
	c.vacant.add(0, chunkGrains)
	p.chunks = append(p.chunks, c)
	return c
}

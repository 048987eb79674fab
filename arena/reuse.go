package arena

import (
	"slices"
	"time"
	"unsafe"
)

// Writing to a fresh page costs several times as much as writing to a resident one. So free
// mappings are reused, growing ones are remapped, and spare memory stays while it is in demand.

// reuse takes the free mapping that is closest to size bytes and resizes it. It returns nil if
// none fits. The caller holds the lock, which is released during system calls.
func (p *Pool) reuse(size int) unsafe.Pointer {
	best, distance := -1, size
	for i, m := range p.dead {
		if d := max(m.size-size, size-m.size); d <= distance && (d == 0 || p.sys.remap != nil) {
			best, distance = i, d
		}
	}
	if best < 0 {
		return nil
	}
	m := p.dead[best]
	p.dead = slices.Delete(p.dead, best, best+1)
	p.deadSize -= int64(m.size)
	p.stats.Spare -= int64(m.size)
	p.own[m.p] = m.size
	p.use(int64(m.size))
	if m.size == size {
		return m.p
	}
	at := p.resize(m.p, size)
	if at == nil && !p.closed {
		p.bury(m.p, m.size)
	}
	return at
}

// resize changes the length of a mapping that is in use, and returns its new address. After a
// failure it returns nil, and the mapping is unchanged. The lock is released during the system call.
func (p *Pool) resize(at unsafe.Pointer, size int) unsafe.Pointer {
	old := p.own[at]
	if p.closed || p.sys.remap == nil || p.overLimit(size-old) {
		return nil
	}
	delete(p.own, at) // another mapping may get this address
	p.mu.Unlock()
	moved, err := p.sys.remap(at, old, size)
	p.mu.Lock()
	if err != nil {
		moved, size = at, old
	}
	if p.closed {
		p.sys.unmap(moved, size)
		return nil
	}
	p.own[moved] = size
	if err != nil {
		return nil
	}
	p.use(int64(size - old))
	p.stats.Opened += int64(size - old)
	p.stats.Reserved += int64(size - old)
	return moved
}

// extend is resize for any span, without the lock held.
func (p *Pool) extend(s span, granules int) unsafe.Pointer {
	if s.chunk != nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.resize(s.p, granules*granule)
}

// CanExtend reports whether Extend can be expected to succeed for a block.
func (a *Arena) CanExtend(r Ref) bool {
	return a.pool.sys.remap != nil && a.Cap(r) > maxRunGrains*granule
}

// Extend grows a block to at least size bytes without copying it, and returns its new address.
// The reference stays valid, and the added bytes are zero. If the block cannot be extended, it
// is unchanged and ok is false.
func (a *Arena) Extend(r Ref, size int, kind Kind) (p unsafe.Pointer, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	i, n := r>>unitBits, granules(size)
	if a.rows[i].use() != rowLarge {
		return nil, false
	}
	pg := &a.pages[a.rows[i].number()]
	old := int(pg.granules)
	if n <= old || n > 1<<31 {
		return nil, false
	}
	if p = a.pool.extend(pg.span, n); p == nil {
		return nil, false
	}
	// The rest of the last system page may hold bytes from before the mapping was reused.
	perPage := granules(a.pool.sys.pageSize)
	clear(unsafe.Slice((*byte)(p), n*granule)[old*granule : min(n, (old+perPage-1)/perPage*perPage)*granule])
	a.addrs[i] = uintptr(p)
	pg.p, pg.granules = p, uint32(n)
	a.add(&a.held, int64(n-old)*granule)
	a.count(kind, int64(n-old)*granule)
	return p, true
}

// use accounts for n more bytes in use.
func (p *Pool) use(n int64) {
	p.stats.Used += n
	p.demand.peak[0] = max(p.demand.peak[0], p.stats.Used)
}

const (
	demandPeriod = time.Second
	maxDemand    = 128 << 20 // spare bytes that stay because they were in use recently
)

// demand is the most memory that was in use in the current and in the previous period.
type demand struct {
	peak   [2]int64
	period int // number of the current one
	began  time.Time
}

// Decay is Trim for periodic calls. In addition to keep bytes, it leaves the spare memory that
// was in use during the last one or two seconds.
func (p *Pool) Decay(now time.Time, keep, budget int64) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	d, was := &p.demand, p.stats.Spare
	if now.Sub(d.began) >= demandPeriod {
		d.peak, d.period, d.began = [2]int64{p.stats.Used, d.peak[0]}, d.period+1, now
	}
	var recent int64
	for _, m := range p.dead {
		if m.period >= d.period-1 {
			recent += int64(m.size)
		}
	}
	p.unmapDead(recent)
	keep += min(max(d.peak[0], d.peak[1])-p.stats.Used, maxDemand)
	p.trimChunks(keep, budget)
	p.unmapDead(keep)
	return was - p.stats.Spare
}

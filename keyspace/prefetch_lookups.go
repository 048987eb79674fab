package keyspace

import (
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/sys/prefetch"
)

const maxLookups = 16

// Lookups does WarmTable and WarmEntry for several keys, whose slots stay locked until Flush. Each of its loops has
// only one cache miss per key and few instructions, so the CPU overlaps more misses. The zero value is empty.
type Lookups struct {
	n      int
	parts  [maxLookups]*Part
	hashes [maxLookups]uint64
}

// Add announces the lookup of a key.
func (l *Lookups) Add(p *Part, hash uint64) {
	if p.base == nil {
		return
	}
	if l.n == maxLookups {
		l.Flush()
	}
	if p.multi {
		row := &p.directory()[hash>>(64-p.seg.depth)]
		prefetch.Lines(unsafe.Pointer(row), unsafe.Pointer(&row.base))
	}
	l.parts[l.n], l.hashes[l.n] = p, hash
	l.n++
}

// Flush fetches the buckets and the entries of the keys that were added.
func (l *Lookups) Flush() {
	var at [maxLookups]unsafe.Pointer
	var refs [maxLookups]arena.Ref
	parts := l.parts[:l.n]
	l.n = 0
	for i, p := range parts {
		v := p.view(l.hashes[i])
		at[i] = unsafe.Pointer(v.bucket(v.s.home(prefixOf(l.hashes[i]))))
	}
	for i := range parts {
		prefetch.Line(at[i])
	}
	found := 0
	for i, p := range parts {
		if r := (*bucket)(at[i]).likely(l.hashes[i]); r != 0 {
			parts[found], refs[found] = p, r
			found++
		} else {
			p.warmBeyondHome(l.hashes[i])
		}
	}
	for i, p := range parts[:found] {
		at[i] = p.arena.At(refs[i])
	}
	for _, entry := range at[:found] {
		prefetch.Offsets(entry, 0, 64)
	}
}

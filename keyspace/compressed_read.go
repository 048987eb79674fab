package keyspace

import (
	"unsafe"

	"clusternode/internal/storage/compression"
)

const (
	// A compressed value becomes plain on its hotReads-th read, if at most hotSeconds lie between any two of them.
	// Compressing it again costs about as much as those reads.
	hotReads   = 4
	hotSeconds = 3

	// Hot values become plain freely while one byte in ampleShare of maxmemory is free, and then only a few for each
	// pass of housekeeping. One byte in reserveShare stays free for the buffers of clients.
	ampleShare   = 4
	reserveShare = 32
	// A full cache exceeds maxmemory for them by at most one byte in overdraftShare.
	overdraftShare = 16
	slowToDecode   = 16 << 10 // bytes

	readerBytes = 16 << 10  // the smallest buffer of a Reader
	keptBytes   = 256 << 10 // the largest one that it keeps
)

// A Reader decodes compressed values into memory that it reuses. The zero value is usable. It belongs to one goroutine.
type Reader struct {
	buf []uint64 // words, for the alignment of entries
}

// Reset invalidates all entries that the Reader has returned.
func (r *Reader) Reset() {
	if len(r.buf) == 0 {
		return
	}
	if r.buf = r.buf[:0]; cap(r.buf)*8 > keptBytes {
		r.buf = nil
	}
}

// Plain returns e if that is not compressed, and otherwise a decoded copy that is valid until Reset. To change the
// value, pass the copy to Part.Own. Changes of its access bits are lost.
func (r *Reader) Plain(e Entry) Entry {
	if !e.Compressed() {
		return e
	}
	words := (e.indirectSize(e.Len()) + 7) / 8
	if cap(r.buf)-len(r.buf) < words { // earlier results keep the old buffer alive
		r.buf = make([]uint64, 0, max(words, readerBytes/8, min(2*cap(r.buf), keptBytes/8)))
	}
	at := len(r.buf)
	r.buf = r.buf[:at+words]
	plain := e.writeIndirectHead(unsafe.Pointer(&r.buf[at]), decodedBit|*e.lengthField()&tableBit|uint64(e.Len()))
	e.decode(plain.stored())
	return plain
}

// Read is Plain for a client's read of a compressed entry of p, whose access bits were accessed before this read set
// them. It makes the entry plain in its table if it is hot and there is room, which invalidates e.
func (r *Reader) Read(p *Part, hash uint64, e Entry, accessed uint32) Entry {
	c := &p.db.ks.compression
	if e.countRead(accessed, c.host.UsesLFU(p.db.index)) >= hotReads && c.mayWarm(e) {
		_, at := p.view(hash).find(p.arena, hash, e.Key())
		if plain, err := p.expandFor(true, hash, e, at); err == nil {
			return plain
		}
	}
	c.decoded.Add(1)
	return r.Plain(e)
}

// countRead returns the number of a compressed entry's reads in close succession, including this one. With LFU, the
// access bits know only the minute.
func (e Entry) countRead(accessed uint32, lfu bool) uint64 {
	field := e.lengthField()
	reads := *field >> readsShift & readsMask
	if lfu && accessed>>8 != e.LRU()>>8 || !lfu && LRUIdle(accessed, e.LRU()) > hotSeconds {
		reads = 0
	}
	reads = min(reads+1, hotReads)
	*field = *field&^(readsMask<<readsShift) | reads<<readsShift
	return reads
}

// mayWarm reports whether a read may make a hot entry plain. That must cause no refused write, and must not make a
// node look full whose data is far smaller.
func (c *Compression) mayWarm(e Entry) bool {
	free, limit := c.host.Room()
	growth := int64(e.saving())
	switch {
	case limit == 0 || free-growth > limit/ampleShare:
		return true
	case c.hasRoomFor(e) && c.mayKeepWarm():
		c.warmed.Add(growth)
		return true
	case c.mode() != compression.Compress || !c.noting.Load() || growth-free > limit/overdraftShare:
		return false
	}
	// A full cache has no free memory. Shrink compresses the value again, unless it stays very hot. It cannot run
	// during a script, hence the bound on the overdraft.
	return c.host.Evicts() || e.Len() >= slowToDecode && c.mayKeepWarm() && c.host.MayEvict()
}

// mayKeepWarm reports whether one more value may stay plain for its reads, in a node that is short of room. The caller
// adds it to warmed.
func (c *Compression) mayKeepWarm() bool {
	_, limit := c.host.Room()
	return c.warmed.Load() < limit/recentShare
}

// hasRoomFor reports whether an entry can become plain without causing an eviction or a refused write.
func (c *Compression) hasRoomFor(e Entry) bool {
	free, limit := c.host.Room()
	return free-int64(e.saving()) > limit/reserveShare
}

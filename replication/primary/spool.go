package primary

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/storage/spill"
	"clusternode/internal/sys/chans"
)

// spool passes the bytes of one snapshot on to several replicas, each at its own
// pace. What the slowest have still to get is in memory, and beyond a bound in an
// unlinked file: who takes nothing holds up neither the others nor the snapshot.
// The snapshot itself waits only while none of them takes anything. If the file cannot
// be written, it waits for the slowest instead.
type spool struct {
	dir  string
	used *atomic.Int64 // bytes in memory, of all spools
	room chan struct{} // capacity 1: somebody has read, or left
	keep int64         // bytes in memory for those who are slower

	mu sync.Mutex
	// guarded by mu
	chunks  [][]byte // bytes from base on
	spare   [][]byte // chunks that nobody has to do with any more; none when done
	base    int64
	end     int64
	file    *spill.Log // what lies before base; nil: nothing does
	readers []*spoolReader
	done    bool
	failed  error
	noDisk  bool // the file could not be written
	ahead   bool // see runAhead
}

const (
	spoolChunk  = 64 << 10
	spoolAhead  = 4 << 20  // how far the snapshot goes ahead of the fastest
	spoolMemory = 32 << 20 // bytes in memory for those who are slower
)

var errNobodyReads = errors.New("all replicas have disconnected")

func newSpool(dir string, used *atomic.Int64) *spool {
	return &spool{dir: dir, used: used, room: make(chan struct{}, 1), keep: spoolMemory}
}

// reader adds a reader; before the first byte.
func (p *spool) reader() *spoolReader {
	r := &spoolReader{p: p, ready: make(chan struct{}, 1)}
	p.mu.Lock()
	p.readers = append(p.readers, r)
	p.mu.Unlock()
	return r
}

// Write adds bytes, which it copies. It waits while all readers are too far
// behind, and fails when there are none.
func (p *spool) Write(b []byte) (n int, err error) {
	for len(b) > 0 {
		piece := b[:min(len(b), spoolChunk)]
		if err := p.add(piece); err != nil {
			return n, err
		}
		p.spill()
		n += len(piece)
		b = b[len(piece):]
	}
	return n, nil
}

func (p *spool) add(b []byte) error {
	for {
		p.mu.Lock()
		if len(p.readers) == 0 {
			p.mu.Unlock()
			return errNobodyReads
		}
		wanted := p.ahead || p.end-p.fastest() < spoolAhead
		if wanted && (!p.noDisk || p.end-p.base <= p.keep) {
			break
		}
		p.mu.Unlock()
		<-p.room
	}
	defer p.mu.Unlock()
	p.end += int64(len(b))
	if last := len(p.chunks) - 1; last >= 0 {
		fits := min(cap(p.chunks[last])-len(p.chunks[last]), len(b))
		p.chunks[last] = append(p.chunks[last], b[:fits]...)
		b = b[fits:]
	}
	if len(b) > 0 {
		p.chunks = append(p.chunks, append(p.chunk(), b...))
	}
	p.shrink()
	for _, r := range p.readers {
		r.wake()
	}
	return nil
}

// runAhead lets the snapshot go on into the file although no reader keeps up.
func (p *spool) runAhead() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ahead = true
	p.hasRoom()
}

// onlyStandbysRead reports whether all remaining readers are standbys.
func (p *spool) onlyStandbysRead() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !slices.ContainsFunc(p.readers, func(r *spoolReader) bool { return r.standby == nil || !r.standby.Load() })
}

// chunk is an empty one. The caller holds mu.
func (p *spool) chunk() []byte {
	if last := len(p.spare) - 1; last >= 0 {
		b := p.spare[last]
		p.spare = p.spare[:last]
		return b[:0]
	}
	p.used.Add(spoolChunk)
	return make([]byte, 0, spoolChunk)
}

// fastest is how far the reader is that has most. The caller holds mu.
func (p *spool) fastest() (at int64) {
	for _, r := range p.readers {
		at = max(at, r.at)
	}
	return at
}

// shrink forgets what all have. The caller holds mu.
func (p *spool) shrink() {
	slowest := p.end
	for _, r := range p.readers {
		slowest = min(slowest, r.at)
	}
	if p.file != nil {
		p.file.Discard(slowest)
	}
	for len(p.chunks) > 0 {
		first := p.chunks[0]
		after := p.base + int64(len(first))
		switch {
		case after <= slowest && !p.done && len(p.spare) < spoolAhead/spoolChunk:
			p.spare = append(p.spare, first)
		case after <= slowest:
			p.used.Add(-spoolChunk)
		default:
			return
		}
		p.dropOldest()
	}
}

// dropOldest removes the first chunk. The caller holds mu.
func (p *spool) dropOldest() {
	p.base += int64(len(p.chunks[0]))
	p.chunks[0] = nil
	p.chunks = p.chunks[1:]
}

// spill moves the oldest chunks to the file while there are too many. Readers do not wait for the disk meanwhile.
// Only Write reuses chunks, so the one that is being written does not change.
func (p *spool) spill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.noDisk && p.end-p.base > p.keep {
		file, base, oldest := p.file, p.base, p.chunks[0]
		p.mu.Unlock()
		if file == nil {
			if f, err := spill.Create(p.dir); err == nil {
				file = spill.NewLog(f, spoolChunk)
			}
		}
		written := file != nil && file.Append(base, oldest) == nil
		p.mu.Lock()
		p.file = file
		p.noDisk = !written
		if written && p.base == base { // otherwise all readers have passed it
			p.used.Add(-spoolChunk)
			p.dropOldest()
		}
	}
}

// finish is for the end of the snapshot; err tells why it is none.
func (p *spool) finish(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done, p.failed = true, err
	p.used.Add(-spoolChunk * int64(len(p.spare)))
	p.spare = nil
	for _, r := range p.readers {
		r.wake()
	}
	p.close()
}

// close closes the file when nobody can need it. The caller holds mu.
func (p *spool) close() {
	if p.done && len(p.readers) == 0 && p.file != nil {
		go p.file.Close() // the disk may hang
		p.file = nil
	}
}

// spoolReader is one replica's place.
type spoolReader struct {
	p       *spool
	ready   chan struct{} // capacity 1: there may be something
	buf     []byte        // for what is in the file
	standby *atomic.Bool  // that of its replica; set before the spool is syncQueue.running

	// guarded by p.mu
	at   int64
	left bool
}

func (r *spoolReader) wake() {
	chans.Notify(r.ready)
}

// next returns bytes at its place, which stay as they are until advance. None:
// nothing is there yet, or over is set: there will be none. It reads the file through Replica.awaitDisk.
func (r *spoolReader) next(awaitDisk func(func()) bool) (b []byte, over bool, err error) {
	p := r.p
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.failed != nil:
		return nil, false, p.failed
	case r.at == p.end:
		return nil, p.done, nil
	case r.at >= p.base:
		at := r.at - p.base
		for _, chunk := range p.chunks {
			if at < int64(len(chunk)) {
				return chunk[at:len(chunk):len(chunk)], false, nil
			}
			at -= int64(len(chunk))
		}
	}
	if r.buf == nil {
		r.buf = make([]byte, spoolChunk)
	}
	file, at := p.file, r.at
	p.mu.Unlock()
	defer p.mu.Lock()
	var chunk []byte
	var readErr error
	if !awaitDisk(func() { chunk, readErr = file.Read(at, r.buf) }) {
		return nil, false, errStreamEnded
	}
	return chunk, false, readErr
}

// advance says that n bytes are used.
func (r *spoolReader) advance(n int) {
	r.p.mu.Lock()
	defer r.p.mu.Unlock()
	r.at += int64(n)
	r.p.shrink()
	r.p.hasRoom()
}

// leave gives the place up. Called twice it does nothing.
func (r *spoolReader) leave() {
	p := r.p
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.left {
		return
	}
	r.left = true
	for i, o := range p.readers {
		if o == r {
			p.readers = append(p.readers[:i], p.readers[i+1:]...)
			break
		}
	}
	p.shrink()
	p.hasRoom()
	p.close()
}

func (p *spool) hasRoom() {
	chans.Notify(p.room)
}

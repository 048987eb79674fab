package keyspace

import (
	"fmt"
	"os"
	"unsafe"

	"clusternode/internal/storage/spill"
)

// spillFile is where the queue of pre-images goes when it gets long: a file
// without a name. Its segments are read in any order; when all were, it begins
// anew. But for f, which is set once, the queue's mutex guards it.
type spillFile struct {
	dir      string
	f        *os.File
	segments []spilled
	end      int64
	live     int64 // bytes of the segments
	busy     int   // segments that are being written or read
	failed   bool  // a write has failed, so there are no more; owned by the spiller
}

// spilled is a piece of the file with whole records.
type spilled struct {
	at, n int64
	sum   uint32 // of the bytes that have been written
}

// read fills b with all bytes that have been written to a segment, and verifies them.
func (f *spillFile) read(s spilled, b []byte) error {
	if _, err := f.f.ReadAt(b, s.at); err != nil {
		return err
	}
	if spill.Checksum(0, b) != s.sum {
		return spill.ErrDamaged
	}
	return nil
}

// reserve makes room for a segment, which is busy until done.
func (f *spillFile) reserve(n int64) spilled {
	if len(f.segments) == 0 && f.busy == 0 {
		f.end = 0
	}
	f.busy++
	f.end += n
	return spilled{at: f.end - n, n: n}
}

// written makes a reserved segment one that can be taken.
func (f *spillFile) written(s spilled) {
	f.busy--
	f.segments = append(f.segments, s)
	f.live += s.n
}

// take takes a segment, which is busy until done.
func (f *spillFile) take() (s spilled, ok bool) {
	n := len(f.segments)
	if n == 0 {
		return s, false
	}
	s = f.segments[n-1]
	f.segments = f.segments[:n-1]
	f.live -= s.n
	f.busy++
	return s, true
}

func (f *spillFile) done() { f.busy-- }

func (f *spillFile) open() error {
	if f.f != nil {
		return nil
	}
	file, err := spill.Create(f.dir)
	if err != nil {
		return err
	}
	f.f = file
	return nil
}

func (f *spillFile) close() {
	if f.f != nil {
		_ = f.f.Close()
	}
	f.segments, f.live = nil, 0
}

// spill moves what is beyond the limit to the file, on a goroutine of its own.
func (q *preimages) spill() {
	x := q.s.ks.NewExecutor("snapshot")
	defer x.Close()
	for {
		select {
		case <-q.quit:
			q.spillBigs(x)
			return
		case <-q.kick:
		}
		q.spillBigs(x)
		for q.mem.Load() > q.limit && !q.s.halted.Load() && !q.file.failed {
			it := q.fromMemory()
			if it.records == nil && it.block.ref == 0 {
				break
			}
			// Until it is in the file it is in memory.
			if q.spillItem(it) != nil {
				q.spillFailed()
				q.putBack(it)
			}
		}
	}
}

// spillFailed keeps the rest of the queue in memory, up to half the size of the data more than usual.
// A snapshot for a replica or a slot migration must not depend on the disk.
func (q *preimages) spillFailed() {
	if !q.file.failed {
		q.file.failed = true
		q.extra.Add(q.data / 2)
	}
}

// putBack undoes fromMemory.
func (q *preimages) putBack(it item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if it.block.ref != 0 {
		q.blocks = append(q.blocks, it.block)
	} else {
		q.full = append(q.full, it.records)
	}
	q.mem.Add(int64(len(it.records) + it.block.bytes))
}

// fail ends the snapshot if there was an error.
func (q *preimages) fail(err error) {
	if err != nil {
		q.s.halt(fmt.Errorf("keyspace: the snapshot's queue cannot be read back: %w", err))
	}
}

// spillItem writes an item and frees it. After an error the item is unchanged.
func (q *preimages) spillItem(it item) error {
	if b := it.block; b.ref != 0 {
		e := Entry{b.arena(q.s).At(b.ref)}
		n := e.blockLen()
		size := recordSize(n)
		head := appendRecordHead(nil, b.db, b.slot, size)
		err := q.append(int64(size), head, unsafe.Slice((*byte)(e.p), n), make([]byte, size-recordHead-n))
		if err == nil {
			q.s.freeBlock(b)
		}
		return err
	}
	err := q.append(int64(len(it.records)), it.records)
	if err == nil {
		q.recycle(it)
	}
	return err
}

// append writes a segment of n bytes.
func (q *preimages) append(n int64, parts ...[]byte) error {
	if err := q.file.open(); err != nil {
		return err
	}
	q.mu.Lock()
	seg := q.file.reserve(n)
	q.mu.Unlock()
	at := seg.at
	for _, p := range parts {
		if _, err := q.file.f.WriteAt(p, at); err != nil {
			return err
		}
		at += int64(len(p))
		seg.sum = spill.Checksum(seg.sum, p)
	}
	q.mu.Lock()
	q.file.written(seg)
	q.mu.Unlock()
	return nil
}

// stop ends the spiller.
func (q *preimages) stop() {
	q.stopped.Do(func() { close(q.quit) })
	q.over.Wait()
}

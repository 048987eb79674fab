package primary

import (
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/internal/observe/activity"
	"clusternode/internal/storage/spill"
	"clusternode/replication"
)

const (
	// diskChunk is the unit of reads and writes. It must fit into one call of Cursor.Gather.
	diskChunk = 256 << 10
	// keptInMemory is how much of the stream may wait for a replica before the disk is used.
	keptInMemory = 4 << 20
	// spillPeriod is how often the stream and the free space are checked.
	spillPeriod = 10 * time.Millisecond
)

// diskBuffer keeps the stream for one replica on disk. It borrows the replica's cursor. Its own goroutine, the spiller,
// copies the bytes at the cursor to a file, and advances the cursor when they are written. The replica's writer takes
// the bytes before the cursor from that file, and later ones from memory. If the disk fails or hangs, the stream
// therefore stays in memory, under the usual limits.
type diskBuffer struct {
	// Constant.
	budget *diskBudget
	dir    string
	keep   int64       // the bytes that stay in memory
	lost   func(error) // called by the spiller when it has freed bytes that the replica needs

	onDisk   atomic.Int64          // the unsent bytes before the cursor; changed under mu
	obstacle atomic.Pointer[error] // the result of the spiller's last step
	size     int64                 // taken from the budget; owned by the spiller
	chunk    []byte                // owned by the spiller

	mu     sync.Mutex          // never held during I/O
	cursor *replication.Cursor // nil once it is returned
	log    *spill.Log          // nil without a file; only the spiller changes it
	vec    [replication.GatherBlocks][]byte
}

// spill is the spiller. It ends after the cursor is returned. Nothing waits for that, because the disk may hang.
func (b *diskBuffer) spill() {
	defer b.freeFile()
	for {
		lag, borrowed := b.inMemory()
		if !borrowed {
			return
		}
		due := lag > b.keep
		var err error
		if due || b.log != nil {
			err = activity.FileErr(func() error { return b.step(due) })
		}
		b.obstacle.Store(&err)
		if !due || err != nil {
			time.Sleep(spillPeriod)
		}
	}
}

// inMemory returns the unsent bytes after the cursor, and whether the cursor can still be used.
func (b *diskBuffer) inMemory() (lag int64, borrowed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cursor == nil || b.cursor.Lost() {
		return 0, false
	}
	return b.cursor.Lag(), true
}

// step frees the file if the disk is short of space. Otherwise it writes a chunk if that is due.
func (b *diskBuffer) step(due bool) error {
	if b.budget.hangs() { // each attempt of a replica would block another thread
		return errDiskHangs
	}
	defer b.budget.writing.Start().Stop()
	spare := b.budget.spare(b.dir)
	if spare < 0 {
		b.giveUp(errDiskShort)
		return errDiskShort
	}
	if !due {
		return nil
	}
	if err := b.makeRoom(spare); err != nil {
		return err
	}
	err := b.writeChunk()
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) { // the AOF's next write would fail too
		b.budget.suspend(err)
		b.giveUp(err)
	}
	return err
}

// makeRoom provides a file, and the budget for one more chunk in it.
func (b *diskBuffer) makeRoom(spare int64) error {
	if b.log != nil && !b.log.Full() {
		return nil
	}
	if err := b.budget.take(diskChunk, spare); err != nil {
		return err
	}
	b.size += diskChunk
	if b.log != nil {
		return nil
	}
	file, err := b.budget.create(b.dir)
	if err != nil {
		b.freeFile()
		return err
	}
	b.chunk = make([]byte, diskChunk)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.log = spill.NewLog(file, diskChunk)
	return nil
}

func (b *diskBuffer) writeChunk() error {
	b.mu.Lock()
	offset, chunk := b.peek(b.chunk)
	b.mu.Unlock()
	if len(chunk) == 0 {
		return nil
	}
	if err := b.log.Append(offset, chunk); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cursor != nil { // the replica's writer may have taken some of the bytes meanwhile
		b.onDisk.Add(b.advanceTo(offset + int64(len(chunk))))
		b.log.Discard(b.cursor.Offset() - b.onDisk.Load())
	}
	return nil
}

// peek copies the bytes at the cursor into buf. The caller holds mu.
func (b *diskBuffer) peek(buf []byte) (offset int64, copied []byte) {
	if b.cursor == nil {
		return 0, nil
	}
	n := 0
	b.cursor.Gather(&b.vec, func(parts [][]byte) int {
		for _, part := range parts {
			n += copy(buf[n:], part)
		}
		return 0
	})
	return b.cursor.Offset(), buf[:n]
}

// advanceTo moves the cursor to the end of bytes from peek, unless it is past it, and returns the distance. The caller
// holds mu.
func (b *diskBuffer) advanceTo(end int64) int64 {
	_, n := b.cursor.Gather(&b.vec, func(parts [][]byte) int {
		offered := 0 // less than peek had if the cursor has just been lost
		for _, part := range parts {
			offered += len(part)
		}
		return int(min(max(end-b.cursor.Offset(), 0), int64(offered)))
	})
	return int64(n)
}

// giveUp frees the file. If it has unsent bytes, the replica cannot continue.
func (b *diskBuffer) giveUp(cause error) {
	b.mu.Lock()
	needed := b.cursor != nil && b.onDisk.Load() > 0
	if needed {
		b.cursor.Part()
	}
	b.mu.Unlock()
	if needed {
		b.lost(cause)
	}
	b.freeFile()
}

func (b *diskBuffer) freeFile() {
	b.mu.Lock()
	log := b.log
	b.log = nil
	b.mu.Unlock()
	if log != nil {
		activity.File(log.Close)
	}
	b.budget.used.Add(-b.size)
	b.size = 0
}

// errStreamEnded means that the replica's connection is ending for a reason that is reported elsewhere.
var errStreamEnded = errors.New("the replica's stream has ended")

// next takes the next unsent bytes, if there are any. They are in buf, which has diskChunk bytes. It reads the file
// through Replica.awaitDisk.
func (b *diskBuffer) next(buf []byte, awaitDisk func(func()) bool) ([]byte, error) {
	b.mu.Lock()
	cursor, log := b.cursor, b.log
	offset := cursor.Offset() - b.onDisk.Load()
	switch {
	case cursor.Lost():
		b.mu.Unlock()
		return nil, errStreamEnded
	case b.onDisk.Load() == 0:
		defer b.mu.Unlock()
		_, chunk := b.peek(buf)
		return chunk[:b.advanceTo(offset+int64(len(chunk)))], nil
	}
	b.mu.Unlock()

	var chunk []byte
	var err error
	done := awaitDisk(func() {
		defer b.budget.reading.Start().Stop()
		chunk, err = log.Read(offset, buf)
	})
	if !done || cursor.Lost() {
		return nil, errStreamEnded
	}
	if err != nil {
		b.budget.suspend(err)
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.onDisk.Add(-int64(len(chunk)))
	log.Discard(offset + int64(len(chunk)))
	return chunk, nil
}

// finish returns the cursor if nothing is left on disk and little in memory, and reports whether it did.
func (b *diskBuffer) finish() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.onDisk.Load() > 0 || b.cursor.Lag() > diskChunk {
		return false
	}
	b.cursor = nil
	return true
}

// abandon returns the cursor of a replica whose connection ends.
func (b *diskBuffer) abandon() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cursor = nil
}

// problem returns why the spiller cannot write, or nil.
func (b *diskBuffer) problem() error {
	if b.budget.hangs() {
		return errDiskHangs
	}
	if err := b.obstacle.Load(); err != nil {
		return *err
	}
	return nil
}

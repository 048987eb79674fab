package keyspace

import (
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/chans"
	"clusternode/slots"
)

// preimages is the queue of entries that writers have saved. It has no order.
// Writers append records to the chunk of a stripe; chunks that are full, and
// large blocks, wait for Each, or for the spiller when there are too many.
type preimages struct {
	s       *Snapshot
	stripes [queueStripes]stripe
	limit   int64 // bytes in memory, about; constant
	hard    int64 // constant
	mem     atomic.Int64
	data    int64        // bytes of the keyspace at the start; constant
	extra   atomic.Int64 // raises hard once the file cannot be written, see spillFailed
	pieces  atomic.Int64 // bytes of pieces of big strings, no more than those have

	mu     sync.Mutex // guards what follows
	full   []chunk
	blocks []keptBlock
	spare  [][]byte // empty chunks for reuse
	file   spillFile

	kick    chan struct{} // there is something to spill
	quit    chan struct{}
	stopped sync.Once
	over    sync.WaitGroup
}

const (
	queueStripes = 8
	chunkBytes   = 64 << 10 // a record is a quarter at most
	minQueue     = 1 << 20
	maxQueue     = 32 << 20
	minHard      = 64 << 20
)

// stripe keeps writers of different slots apart.
type stripe struct {
	mu  sync.Mutex
	cur []byte
	_   [32]byte
}

// chunk is records, one behind the other.
type chunk []byte

// keptBlock is a large block of an entry that is in no table any more.
type keptBlock struct {
	db    int // index in Snapshot.dbs
	slot  slots.Slot
	ref   arena.Ref
	bytes int
}

func (b keptBlock) arena(s *Snapshot) *arena.Arena { return s.dbs[b.db].d.shard(b.slot).space.Arena }

func (q *preimages) init(s *Snapshot, o SnapshotOptions) {
	q.s, q.limit = s, o.QueueBytes
	if q.limit <= 0 {
		q.limit = min(max(s.ks.UsedMemory()/16, minQueue), maxQueue)
	}
	q.hard = max(4*q.limit, minHard)
	q.data = s.ks.UsedMemory()
	q.file.dir = tempDir(o.Dir)
	q.kick, q.quit = make(chan struct{}, 1), make(chan struct{})
	q.over.Go(func() { activity.File(q.spill) })
}

// save appends the record of an entry. The slot is locked.
func (q *preimages) save(p *Part, e Entry) {
	if q.s.halted.Load() {
		return
	}
	st := &q.stripes[p.slot%queueStripes]
	st.mu.Lock()
	if size := recordSize(e.blockLen()); len(st.cur)+size > cap(st.cur) {
		q.put(st.cur)
		st.cur = q.chunk(size)
	}
	st.cur = appendRecord(st.cur, p.db.captured-1, p.slot, e)
	st.mu.Unlock()
	q.s.saved.Add(1)
}

// chunk is an empty chunk for a record of size bytes.
func (q *preimages) chunk(size int) []byte {
	if size <= chunkBytes {
		if c := q.reuse(); c != nil {
			return c
		}
	}
	return make([]byte, 0, max(chunkBytes, size))
}

// reuse is an empty chunk that is there, nil if there is none.
func (q *preimages) reuse() (c []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if n := len(q.spare); n > 0 {
		c = q.spare[n-1]
		q.spare = q.spare[:n-1]
	}
	return c
}

// put takes a chunk that is full.
func (q *preimages) put(c []byte) {
	if len(c) == 0 {
		return
	}
	q.mu.Lock()
	q.full = append(q.full, c)
	q.mu.Unlock()
	q.grown(len(c))
}

// saveBlock takes a large block.
func (q *preimages) saveBlock(b keptBlock) {
	q.mu.Lock()
	q.blocks = append(q.blocks, b)
	q.mu.Unlock()
	q.s.saved.Add(1)
	q.grown(b.bytes)
}

// grown counts n bytes more. One entry may be longer than all limits.
func (q *preimages) grown(n int) {
	now := q.mem.Add(int64(n))
	if now > q.limit {
		chans.Notify(q.kick)
	}
	if now-int64(n) > q.hard+q.extra.Load() {
		q.s.halt(ErrSnapshotSpill)
	}
}

// item is what the queue had: records, or one large block.
type item struct {
	records chunk
	block   keptBlock
	read    bool         // the records come from the file
	arena   *arena.Arena // where they are, if they are many
}

// next takes something out of the queue; the item is empty if there is nothing.
// What lies in the file is read into buf.
func (q *preimages) next(buf *[]byte) (item, error) {
	if it := q.fromMemory(); it.records != nil || it.block.ref != 0 {
		return it, nil
	}
	q.mu.Lock()
	seg, ok := q.file.take()
	q.mu.Unlock()
	if !ok {
		return item{}, nil
	}
	it := item{read: true}
	if seg.n > int64(bigBlock) {
		a := arena.New(q.s.ks.pool)
		a.Retire() // it does not count
		_, at, err := a.Alloc(int(seg.n), arena.Entry)
		if err != nil {
			return it, ErrOOM
		}
		it.records, it.arena = unsafe.Slice((*byte)(at), seg.n), a
	} else {
		*buf = slices.Grow((*buf)[:0], int(seg.n))
		it.records = (*buf)[:seg.n]
	}
	err := q.file.read(seg, it.records)
	if err != nil && it.arena != nil {
		it.arena.Release()
	}
	return it, err
}

// fromMemory takes something that is in memory.
func (q *preimages) fromMemory() (it item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case len(q.full) > 0:
		it.records = q.full[len(q.full)-1]
		q.full[len(q.full)-1] = nil
		q.full = q.full[:len(q.full)-1]
		q.mem.Add(-int64(len(it.records)))
	case len(q.blocks) > 0:
		it.block = q.blocks[len(q.blocks)-1]
		q.blocks = q.blocks[:len(q.blocks)-1]
		q.mem.Add(-int64(it.block.bytes))
	}
	return it
}

// recycle gives back the records of an item.
func (q *preimages) recycle(it item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case it.read:
		q.file.done()
		if it.arena != nil {
			it.arena.Release()
		}
	case cap(it.records) == chunkBytes && int64(len(q.spare))*chunkBytes < q.limit/4:
		q.spare = append(q.spare, it.records[:0])
	}
}

// flush puts away the chunks of the stripes, full or not. Nobody saves anything
// any more.
func (q *preimages) flush() {
	for i := range q.stripes {
		st := &q.stripes[i]
		st.mu.Lock()
		c := st.cur
		st.cur = nil
		st.mu.Unlock()
		q.put(c)
	}
}

// bytes are those in memory and in the file.
func (q *preimages) bytes() (mem, spilled int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.mem.Load() + q.pieces.Load(), q.file.live
}

// empty drops what is left.
func (q *preimages) empty() {
	for {
		it := q.fromMemory()
		if it.block.ref != 0 {
			q.s.freeBlock(it.block)
		} else if it.records == nil {
			break
		}
	}
	q.mu.Lock() // INFO may look
	q.file.close()
	q.mu.Unlock()
	q.spare = nil
	for i := range q.stripes {
		q.stripes[i].cur = nil
	}
}

// freeBlock frees a large block that was taken out of the queue.
func (s *Snapshot) freeBlock(b keptBlock) {
	s.keep(b.db, -b.arena(s).Free(b.ref, arena.Entry))
}

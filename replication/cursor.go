package replication

import (
	"math"
	"slices"
	"sync/atomic"
	"time"
)

// Cursor is a reader's place in the stream. One goroutine at a time calls Next, Peek,
// Gather, Advance, Rest and Close; the others are for everybody.
type Cursor struct {
	s     *Stream
	block *block // where the next byte is or will be; nil when closed
	pos   int    // in block
	ready chan struct{}

	detached bool // guarded by Stream.mu

	offset   atomic.Int64 // of the last byte used
	sleeping atomic.Bool
	lost     atomic.Bool

	pace atomic.Uint32 // calm, resting or hurried
	rest *time.Timer   // nil: it was not needed yet
}

// Values of Cursor.pace.
const (
	calm uint32 = iota
	resting
	hurried // since the last rest
)

// CursorAt returns a cursor for a reader that has everything up to an offset. It
// reports false if what follows is not in the backlog, or the offset is not yet
// reached. A cursor at the end needs no backlog.
func (s *Stream) CursorAt(offset int64) (*Cursor, bool) {
	s.mu.Lock()
	defer s.unlock()
	end := s.offset.Load()
	if offset != end && (!s.on.Load() || offset < s.first-1 || offset > end) {
		return nil, false
	}
	if s.blocks.n == 0 {
		s.extend()
	}
	i := min(int((offset-s.base)/blockSize), s.blocks.n-1)
	c := &Cursor{s: s, block: s.blocks.at(i), ready: make(chan struct{}, 1)}
	c.pos = int(offset - s.base - int64(i)*blockSize)
	c.offset.Store(offset)
	c.block.refs++
	s.setReaders(append(slices.Clone(s.readers()), c))
	s.active.Store(true)
	return c, true
}

// readers returns the open cursors. It needs no lock, and the slice must not be changed.
func (s *Stream) readers() []*Cursor {
	if list := s.cursors.Load(); list != nil {
		return *list
	}
	return nil
}

// setReaders replaces the open cursors. The caller holds mu.
func (s *Stream) setReaders(list []*Cursor) { s.cursors.Store(&list) }

// Next returns bytes that follow, as they lie in a block: at most 64 KiB. They are
// valid until the next call of Next or Close, and
// must not be touched afterwards. nil: there are none now, and Ready
// tells when there are; or the cursor is lost or closed.
func (c *Cursor) Next() []byte {
	if c.sleeping.Load() {
		c.awake()
	}
	if b := c.next(); b != nil {
		return b
	}
	if c.block == nil || c.lost.Load() {
		return nil
	}
	c.s.sleepers.Add(1) // first: never less than there are
	c.sleeping.Store(true)
	// What was appended in between woke nobody.
	b := c.next()
	if b != nil || c.lost.Load() {
		c.awake()
	}
	return b
}

// Peek is like Next, but does not change whether Ready signals new bytes. It lets another
// goroutine read while the cursor's usual reader waits on Ready.
func (c *Cursor) Peek() []byte { return c.next() }

// Gather calls use with the bytes that follow, one slice per block from up to GatherBlocks blocks,
// and advances by the number of bytes that it returns. The slices are valid only during that call.
// If there are no bytes or the cursor is lost, use is not called and offered is 0. Like Peek,
// Gather does not change whether Ready signals.
func (c *Cursor) Gather(vec *[GatherBlocks][]byte, use func([][]byte) int) (offered, used int) {
	if vec[0] = c.next(); vec[0] == nil {
		return 0, 0
	}
	var held [GatherBlocks - 1]*block
	more := held[:0]
	if offered = len(vec[0]); c.pos+offered == blockSize {
		more = c.holdFollowing(more, vec[1:])
	}
	for _, b := range vec[1 : 1+len(more)] {
		offered += len(b)
	}
	used = use(vec[:1+len(more)])
	clear(vec[:1+len(more)])
	if len(more) == 0 {
		c.Advance(used)
		return offered, used
	}
	s := c.s
	s.lock()
	defer s.unlock()
	c.Advance(used)
	for _, b := range more {
		if c.pos > blockSize { // the cursor takes over the reference
			b, c.block, c.pos = c.block, b, c.pos-blockSize
		}
		s.release(b)
	}
	s.trim(s.blocks.n)
	return offered, used
}

// GatherBlocks is the most blocks that one call of Gather covers.
const GatherBlocks = 8

// holdFollowing appends the blocks behind the cursor's to an empty list, and puts their bytes in
// vec. It takes a reference to each, because Reset frees the blocks that have none.
func (c *Cursor) holdFollowing(list []*block, vec [][]byte) []*block {
	s := c.s
	s.lock()
	defer s.mu.Unlock()
	if c.lost.Load() { // checked under the lock, so that nothing appended after Part is offered
		return list
	}
	for i := int((c.offset.Load()-s.base)/blockSize) + 1; i < s.blocks.n && len(list) < len(vec); i++ {
		b := s.blocks.at(i)
		b.refs++
		vec[len(list)] = b.buf[:s.filled(b)]
		list = append(list, b)
	}
	return list
}

// release drops a reference to a block. The caller holds mu.
func (s *Stream) release(b *block) {
	if b.refs--; b.lost && b.refs == 0 {
		s.freeBlock(b)
	}
}

// awake takes back that the cursor sleeps.
func (c *Cursor) awake() {
	if c.sleeping.CompareAndSwap(true, false) {
		c.s.sleepers.Add(-1)
	}
}

func (c *Cursor) next() []byte {
	if c.block == nil || c.lost.Load() {
		return nil
	}
	if c.pos == blockSize && !c.step() {
		return nil
	}
	n := c.s.filled(c.block)
	if c.pos == n || c.lost.Load() { // lost before more was appended
		return nil
	}
	return c.block.buf[c.pos:n:n]
}

// step goes on to the following block, if there is one.
func (c *Cursor) step() bool {
	s := c.s
	s.lock()
	defer s.unlock()
	if c.lost.Load() {
		return false
	}
	i := int((c.offset.Load() - s.base) / blockSize)
	if i >= s.blocks.n {
		return false
	}
	c.block.refs--
	c.block, c.pos = s.blocks.at(i), 0
	c.block.refs++
	s.trim(s.blocks.n)
	return true
}

// Advance says that n of the bytes that Next returned are used.
func (c *Cursor) Advance(n int) {
	c.pos += n
	c.offset.Add(int64(n))
}

// Ready receives when there may be something to read, or when the cursor is lost.
func (c *Cursor) Ready() <-chan struct{} { return c.ready }

// Rest is for a reader that lets bytes come together before it goes on. It lasts d, at
// most a millisecond, and ends when somebody hurries (Hurry); if that was since the
// last rest there is none. Bytes that come meanwhile wake nobody.
func (c *Cursor) Rest(d time.Duration) {
	if c.pace.CompareAndSwap(calm, resting) && !restBriefly(&c.pace, resting, d) {
		c.restParked(d)
	}
	c.pace.Store(calm)
}

// restParked rests without a processor.
func (c *Cursor) restParked(d time.Duration) {
	if c.rest == nil {
		c.rest = time.NewTimer(d)
	} else {
		c.rest.Reset(d)
	}
	for c.pace.Load() == resting {
		select {
		case <-c.rest.C:
			return
		case <-c.ready:
		}
	}
}

// Offset is the offset of the last byte that was used.
func (c *Cursor) Offset() int64 { return c.offset.Load() }

// Lag is how many bytes of the stream are not used yet.
func (c *Cursor) Lag() int64 { return max(0, c.s.offset.Load()-c.offset.Load()) }

// LagWithout returns the greatest Lag of the open cursors that are not in a list.
func (s *Stream) LagWithout(excluded []*Cursor) (lag int64) {
	for _, c := range s.readers() {
		if !slices.Contains(excluded, c) {
			lag = max(lag, c.Lag())
		}
	}
	return lag
}

// Lost reports whether the stream began another history, in which the reader has
// no place.
func (c *Cursor) Lost() bool { return c.lost.Load() }

// Part ends the reading here: the reader has no place in what will be appended from now on.
func (c *Cursor) Part() {
	c.lost.Store(true)
	c.fire()
}

// Detach is Part for a reader that may never call Close, as when its disk hangs. The cursor then keeps only its
// current block in memory. The reader must not use Gather.
func (c *Cursor) Detach() {
	s := c.s
	s.mu.Lock()
	defer s.unlock()
	if c.block == nil || c.detached {
		return
	}
	c.Part()
	c.detached = true
	c.block.loose++
	s.removeReader(c)
}

// Close gives the place up. Called twice it does nothing.
func (c *Cursor) Close() {
	if c.block == nil {
		return
	}
	c.awake()
	s := c.s
	s.mu.Lock()
	defer s.unlock()
	b := c.block
	c.block = nil
	if c.detached {
		b.loose--
	}
	s.release(b)
	s.removeReader(c)
}

// removeReader frees what only c has needed. The caller holds mu.
func (s *Stream) removeReader(c *Cursor) {
	s.setReaders(slices.DeleteFunc(slices.Clone(s.readers()), func(other *Cursor) bool { return other == c }))
	s.settle()
}

// fire wakes the reader.
func (c *Cursor) fire() {
	c.awake()
	select {
	case c.ready <- struct{}{}:
	default:
	}
}

// Wake wakes the readers that wait and have not got everything. Called when the locks
// under which it was appended are given back; if nobody waits it costs one atomic
// load. It takes no lock, because waking a goroutine may need a system call.
func (s *Stream) Wake() { s.WakeBehind(math.MaxInt64) }

// WakeBehind is Wake for the readers that have not reached offset. Whoever appends later bytes wakes the others.
func (s *Stream) WakeBehind(offset int64) {
	if s.sleepers.Load() == 0 {
		return
	}
	for _, c := range s.readers() {
		if c.sleeping.Load() && c.Offset() < offset && c.Lag() > 0 {
			c.fire()
		}
	}
}

// Hurry wakes all readers and ends their rest: somebody waits for an answer to what was
// appended.
func (s *Stream) Hurry() {
	for _, c := range s.readers() {
		if c.pace.Swap(hurried) == resting {
			wakeWord(&c.pace)
		}
		c.fire()
	}
}

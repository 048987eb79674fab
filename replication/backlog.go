package replication

// Backlog tells which part of the stream is kept for replicas that come back.
type Backlog struct {
	On      bool
	Size    int64 // wanted length, repl-backlog-size
	First   int64 // offset of its first byte, 0 if it is off
	HistLen int64 // bytes that it has
}

// Backlog tells what is kept.
func (s *Stream) Backlog() Backlog {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := Backlog{On: s.on.Load(), Size: s.size}
	if s.on.Load() {
		b.First = s.first
		b.HistLen = s.offset.Load() + 1 - s.first
	}
	return b
}

// HasBacklog is Backlog().On without a lock.
func (s *Stream) HasBacklog() bool { return s.on.Load() }

// Begin starts to keep a backlog of at least size bytes: its first byte is the
// next one. If there is one already, only its size changes.
func (s *Stream) Begin(size int64) {
	s.mu.Lock()
	defer s.unlock()
	s.size = size
	if !s.on.Load() {
		s.on.Store(true)
		s.first = s.offset.Load() + 1
		s.active.Store(true)
	}
	s.trim(s.blocks.n)
}

// End gives the backlog up. Cursors go on.
func (s *Stream) End() {
	s.mu.Lock()
	defer s.unlock()
	s.on.Store(false)
	s.settle()
}

// SetSize changes the length of the backlog. What is older than the new length is
// freed by whole blocks, and not before the replicas have it.
func (s *Stream) SetSize(size int64) {
	s.mu.Lock()
	defer s.unlock()
	s.size = size
	s.trim(s.blocks.n)
}

// settle frees what nobody needs after a reader or the backlog went away.
func (s *Stream) settle() {
	s.trim(s.blocks.n)
	if s.on.Load() || len(s.readers()) > 0 {
		return
	}
	s.active.Store(false)
	s.clear()
	s.dead = append(s.dead, s.spare...)
	s.spare = nil
}

// clear drops all blocks; those in which a cursor stands live until it closes.
func (s *Stream) clear() {
	for s.blocks.n > 0 {
		s.dropOldest()
	}
	s.base, s.room = s.offset.Load(), nil
}

// dropOldest takes the first block out of the stream. The last cursor in it frees it.
func (s *Stream) dropOldest() {
	if b := s.blocks.pop(); b.refs > 0 {
		b.lost = true
	} else {
		s.freeBlock(b)
	}
}

// Reset begins another history at an offset, as a replica does after a full
// resynchronization. The backlog, if there is one, is empty. Cursors are lost:
// those who feed from them must drop their replicas.
func (s *Stream) Reset(offset int64) {
	s.mu.Lock()
	defer s.unlock()
	for _, c := range s.readers() {
		c.lost.Store(true)
		c.fire()
	}
	s.setReaders(nil)
	s.clear()
	s.offset.Store(offset)
	s.base, s.first, s.db = offset, offset+1, -1
	if !s.on.Load() {
		s.settle()
	}
}

// SetOffset gives the end of the stream another number; the bytes stay, with the
// backlog and the cursors.
func (s *Stream) SetOffset(offset int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	move := offset - s.offset.Load()
	s.offset.Store(offset)
	s.base += move
	s.first += move
	for _, c := range s.readers() {
		c.offset.Add(move)
	}
	s.Wake() // a concurrent call may have compared an old offset with a new one
}

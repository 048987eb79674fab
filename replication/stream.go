package replication

import (
	"bytes"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/bufpool"
)

// Stream is the replication stream: all writes in order, as commands in RESP. It keeps the bytes
// that the backlog or a reader's Cursor still needs. It is safe for concurrent use.
type Stream struct {
	// Commands read these fields without the mutex. They change at most once per block.
	active  atomic.Bool
	on      atomic.Bool // there is a backlog; changed under mu
	bytes   atomic.Int64
	cursors atomic.Pointer[[]*Cursor] // immutable; replaced under mu
	_       [40]byte

	// An append writes only this cache line and the data.
	mu       sync.Mutex
	offset   atomic.Int64 // offset of the last byte
	stored   atomic.Int64 // the position of the end; see block.start
	sleepers atomic.Int32 // cursors that wait for bytes
	selects  bool         // the next command needs a SELECT even if db matches
	db       int          // the selected database, or -1 if unknown
	room     []byte       // the unused part of the last block

	// Guarded by mu, as are selects, db and room.
	blocks  ring
	base    int64 // offset before the first byte of the first block
	spare   []*block
	unused  int // minimum of len(spare) since the time in checked
	checked time.Time
	dead    []*block // blocks whose memory unlock releases
	size    int64    // configured size of the backlog
	first   int64    // offset of the backlog's first byte, if there is a backlog
	words   [48]byte // room for MULTI and SELECT
}

// defaultBacklog is the default of repl-backlog-size.
const defaultBacklog = 1 << 20

// NewStream returns a stream at offset 0, with no backlog and no cursors.
func NewStream() *Stream { return &Stream{db: -1, size: defaultBacklog} }

// Active reports whether the stream has a backlog or a cursor. Otherwise it stores nothing.
func (s *Stream) Active() bool { return s.active.Load() }

// Offset returns the offset of the last byte (master_repl_offset).
func (s *Stream) Offset() int64 { return s.offset.Load() }

// Boundary is like Offset, but waits for an append that is in progress. Unlike Offset, it never
// falls inside the commands that were passed to one call of Append.
func (s *Stream) Boundary() int64 {
	s.lock()
	defer s.mu.Unlock()
	return s.offset.Load()
}

// Bytes returns the memory that the stream's blocks use.
func (s *Stream) Bytes() int64 { return s.bytes.Load() }

var multi = []byte("*1\r\n$5\r\nMULTI\r\n")

// Append copies the RESP commands in b to the stream and returns the new offset. It appends nothing
// if the stream is not Active. Call Wake afterwards to notify the readers.
//
// firstDB is the database of the first command, and Append inserts a SELECT if necessary. lastDB is
// the database that is selected after the last command. Negative values mean that the commands need
// no particular database and select none.
func (s *Stream) Append(firstDB, lastDB int, b []byte) int64 {
	s.lock()
	if s.active.Load() && len(b) > 0 {
		start, b := s.enter(firstDB, b)
		s.write(start)
		s.write(b)
		if lastDB >= 0 {
			s.db = lastDB
		}
	}
	offset := s.offset.Load()
	s.unlock()
	return offset
}

// spinTime is how long lock tries before it sleeps. It covers a page fault of the holder.
const spinTime = 20 * time.Microsecond

// lock acquires mu for an event loop. sync.Mutex sleeps after four attempts at most, and waking a loop's
// locked thread takes far longer than an append. Its slots stay locked meanwhile.
func (s *Stream) lock() {
	if s.mu.TryLock() {
		return
	}
	for start := time.Now(); runtime.NumCPU() > 1 && time.Since(start) < spinTime; {
		if s.mu.TryLock() {
			return
		}
	}
	s.mu.Lock()
}

// enter selects db for the commands in b. The caller, which holds mu, must write start and then
// rest. start contains the SELECT, if one is needed.
func (s *Stream) enter(db int, b []byte) (start, rest []byte) {
	if db < 0 || !s.selects && db == s.db {
		return nil, b
	}
	start = s.words[:0]
	if rest, ok := bytes.CutPrefix(b, multi); ok { // SELECT follows MULTI, as in Redis 7.2
		start, b = append(start, multi...), rest
	}
	s.db, s.selects = db, false
	return AppendSelect(start, db), b
}

// AppendRaw appends bytes received from a primary and returns the new offset. They need not be
// complete commands. The offset advances even if the stream is not Active. Afterwards the selected
// database is unknown; see SetDB.
func (s *Stream) AppendRaw(b []byte) int64 {
	s.mu.Lock()
	defer s.unlock()
	s.writeRaw(b)
	return s.offset.Load()
}

// MoveRaw is AppendRaw for bytes that the caller does not read again. It frees the memory of a
// large slice during the copy.
func (s *Stream) MoveRaw(b []byte) {
	s.mu.Lock()
	defer s.unlock()
	bufpool.Drain(b, s.writeRaw)
}

// writeRaw adds bytes from a primary. The caller holds mu.
func (s *Stream) writeRaw(b []byte) {
	s.db = -1
	if s.active.Load() {
		s.write(b)
	} else {
		s.offset.Add(int64(len(b)))
		s.base = s.offset.Load()
	}
}

// DB returns the selected database, or -1 if it is unknown.
func (s *Stream) DB() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db
}

// SetDB records which database is selected. It appends nothing.
func (s *Stream) SetDB(db int) {
	s.mu.Lock()
	s.db = db
	s.mu.Unlock()
}

// MarkSelect makes Append insert a SELECT before the next command, even if its database is already
// selected. A replica that starts reading here may not have seen an earlier SELECT. DB does not
// change, because a replica forwards its primary's stream verbatim and must still know the selected
// database.
func (s *Stream) MarkSelect() {
	s.mu.Lock()
	s.selects = true
	s.mu.Unlock()
}

// AppendSelect appends the command that selects a database.
func AppendSelect(b []byte, db int) []byte {
	digits := 1
	for n := db; n >= 10; n /= 10 {
		digits++
	}
	b = append(b, "*2\r\n$6\r\nSELECT\r\n$"...)
	b = strconv.AppendInt(b, int64(digits), 10)
	b = append(b, '\r', '\n')
	b = strconv.AppendInt(b, int64(db), 10)
	return append(b, '\r', '\n')
}

// write adds bytes at the end. The caller holds mu.
func (s *Stream) write(b []byte) {
	for len(b) > 0 {
		if len(s.room) == 0 {
			s.extend()
		}
		n := copy(s.room, b)
		s.publish(n)
		b = b[n:]
	}
}

// publish shows the readers the first n bytes of room. They are readable before the offset includes them.
func (s *Stream) publish(n int) {
	s.room = s.room[n:]
	s.stored.Add(int64(n))
	s.offset.Add(int64(n))
}

// link makes b the last block. The one before it is full.
func (s *Stream) link(b *block) {
	b.start, s.room = s.stored.Load(), b.buf
	s.blocks.push(b)
}

// filled returns the number of readable bytes in a block. It is not valid for a lost block.
func (s *Stream) filled(b *block) int { return int(min(s.stored.Load()-b.start, blockSize)) }

// extend adds an empty block, and frees those that are not needed any more.
func (s *Stream) extend() {
	if s.blocks.n == 0 {
		s.base = s.offset.Load()
	}
	s.link(s.newBlock())
	s.trim(trimStep)
}

// trim frees the oldest blocks, up to the number in most. It stops at a block that a cursor uses or
// that the backlog needs to keep its size. The caller holds mu.
func (s *Stream) trim(most int) {
	for ; most > 0 && s.blocks.n > 1 && s.blocks.at(0).refs == s.blocks.at(0).loose; most-- {
		end := s.base + blockSize
		if s.on.Load() && end >= s.first && s.offset.Load()-end < s.size {
			return
		}
		s.dropOldest()
		s.base = end
		s.first = max(s.first, end+1)
	}
}

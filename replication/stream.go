package replication

import (
	"bytes"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// Stream is the ordered stream of changes, with the backlog and the cursors of
// those who read it. All its methods may be called by every goroutine.
type Stream struct {
	active   atomic.Bool
	_        [60]byte     // every command reads active, and every append writes what follows
	offset   atomic.Int64 // of the last byte
	bytes    atomic.Int64
	sleepers atomic.Int32 // cursors that wait for bytes

	mu      sync.Mutex
	db      int  // database that the stream has selected, -1 unknown
	selects bool // the next command selects its database anyway
	blocks  ring
	base    int64 // offset before the first byte of the first block
	spare   []*block
	unused  int // the fewest spare blocks since checked
	checked time.Time
	dead    []*block // memory to give back
	cursors []*Cursor
	on      bool  // the backlog is kept
	size    int64 // its wanted length
	first   int64 // offset of its first byte, if it is kept
	words   [64]byte
}

// defaultBacklog is repl-backlog-size if nothing else is said.
const defaultBacklog = 1 << 20

// NewStream returns a stream at offset 0 that nobody reads and that keeps
// nothing.
func NewStream() *Stream { return &Stream{db: -1, size: defaultBacklog} }

// Active reports whether somebody wants what is appended: there is a backlog or
// a cursor.
func (s *Stream) Active() bool { return s.active.Load() }

// Offset is how many bytes the history has so far (master_repl_offset).
func (s *Stream) Offset() int64 { return s.offset.Load() }

// Boundary is the offset of the last byte, too, and no command or unit of commands is
// half before it. Offset may be within what is being appended.
func (s *Stream) Boundary() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.offset.Load()
}

// Bytes is the memory that all blocks take.
func (s *Stream) Bytes() int64 { return s.bytes.Load() }

var multi = []byte("*1\r\n$5\r\nMULTI\r\n")

// Append adds commands in RESP, of which the first wants to run in database
// firstDB and the last leaves the stream in lastDB; SELECT goes in front if the
// stream is elsewhere. Negative: any database will do, and none is selected. It
// copies b and returns the offset behind it. If nobody wants the bytes, nothing
// happens. Readers are told by Wake.
func (s *Stream) Append(firstDB, lastDB int, b []byte) int64 {
	s.mu.Lock()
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

// enter makes a database the stream's own for what is appended next: that is start and then rest.
func (s *Stream) enter(db int, b []byte) (start, rest []byte) {
	if db < 0 || !s.selects && db == s.db {
		return nil, b
	}
	start = s.words[:0]
	if rest, ok := bytes.CutPrefix(b, multi); ok { // behind MULTI, as Redis 7.2 has it
		start, b = append(start, multi...), rest
	}
	s.db, s.selects = db, false
	return AppendSelect(start, db), b
}

// AppendRaw adds bytes that came from a primary, wherever they begin and end. The
// offset counts them even if nobody wants them. The stream's database is unknown
// then; see SetDB. It returns the offset behind them.
func (s *Stream) AppendRaw(b []byte) int64 {
	s.mu.Lock()
	s.db = -1
	if s.active.Load() {
		s.write(b)
	} else {
		s.offset.Add(int64(len(b)))
		s.base = s.offset.Load()
	}
	offset := s.offset.Load()
	s.unlock()
	return offset
}

// DB is the database that the stream has selected, -1 if it is unknown.
func (s *Stream) DB() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db
}

// SetDB says which database the stream has selected.
func (s *Stream) SetDB(db int) {
	s.mu.Lock()
	s.db = db
	s.mu.Unlock()
}

// MarkSelect makes the next command of Append select its database, even if the
// stream is there already: for a replica that joins the stream here and may have
// seen no SELECT. What a primary sent is passed on as it is, so the database that
// a replica's stream is at stays what it is.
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
		last := s.blocks.last()
		if last == nil || last.n.Load() == blockSize {
			last = s.extend()
		}
		at := last.n.Load()
		n := copy(last.buf[at:], b)
		last.n.Store(at + int32(n))
		s.offset.Add(int64(n))
		b = b[n:]
	}
}

// extend adds an empty block, and frees those that are not needed any more.
func (s *Stream) extend() *block {
	if s.blocks.n == 0 {
		s.base = s.offset.Load()
	}
	b := s.newBlock()
	s.blocks.push(b)
	s.trim(trimStep)
	return b
}

// trim frees the oldest blocks as long as no cursor stands in them and the backlog
// keeps its size, and not more than most of them. The caller holds mu.
func (s *Stream) trim(most int) {
	for ; most > 0 && s.blocks.n > 1 && s.blocks.at(0).refs == 0; most-- {
		end := s.base + blockSize
		if s.on && end >= s.first && s.offset.Load()-end < s.size {
			return
		}
		s.freeBlock(s.blocks.pop())
		s.base = end
		s.first = max(s.first, end+1)
	}
}

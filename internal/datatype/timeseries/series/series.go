package series

import (
	"math"
	"unsafe"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/chunk"
	"clusternode/object"
)

// The bounds of Settings.ChunkSize in commands.
const (
	MinChunkSize = 48
	MaxChunkSize = 1 << 20
)

// Sample is a value with a timestamp, which is not negative.
type Sample = aggregator.Point

// Policy decides between two values for one timestamp. The numbers are those of the RDB format.
type Policy uint8

// The duplicate policies. PolicyNone occurs in older files, and stands for the server's default.
const (
	PolicyNone Policy = iota
	PolicyBlock
	PolicyLast
	PolicyFirst
	PolicyMin
	PolicyMax
	PolicySum
)

// Settings are the options of TS.CREATE, except for the labels.
type Settings struct {
	Retention    int64 // in milliseconds; 0 keeps all samples
	IgnoreTime   int64
	IgnoreValue  float64
	ChunkSize    int // in bytes, of new chunks
	Policy       Policy
	Uncompressed bool // cannot change while there are samples
}

// header is the start of a body. The fields that a write reads first come first, where a key lookup prefetches them.
type header struct {
	heads, words [object.RootSize]byte

	rules, labels              uint32 // counts
	sourceAt, labelsAt, tailAt uint32 // offsets from the end of the header
	hasSource                  bool

	tail     chunk.Head
	settings Settings
	sealed   int64 // samples in the trees
}

// EmptySize is the length of a new body. It consists of zeros, and needs Editor.SetSettings.
const EmptySize = int(unsafe.Sizeof(header{}))

// Series is a read-only view of a value. A change invalidates it, and the slices and pointers that it returned.
type Series struct {
	space *object.Space
	body  []byte
}

// View opens a value for reading.
func View(v datatype.Value) Series { return Series{v.Space, v.Body} }

// overlay returns the T at the start of b. T has no pointers.
func overlay[T any](b []byte) *T {
	var zero T
	return (*T)(unsafe.Pointer(&b[:unsafe.Sizeof(zero)][0]))
}

func bytesOf[T any](p *T) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(p)), unsafe.Sizeof(*p)) }

func (s Series) header() *header { return overlay[header](s.body) }

// rest is the body after the header.
func (s Series) rest() []byte { return s.body[EmptySize:] }

// Settings returns the options of the series.
func (s Series) Settings() Settings { return s.header().settings }

// Len is the number of stored samples, including those before the Horizon.
func (s Series) Len() int { return int(s.header().sealed) + int(s.header().tail.Count) }

// Last returns the newest sample. Without one, it returns zeros and false.
func (s Series) Last() (Sample, bool) {
	tail := &s.header().tail
	return Sample{Time: tail.Last, Value: math.Float64frombits(tail.LastValue)}, tail.Count > 0
}

// Horizon is the oldest timestamp within the retention.
func (s Series) Horizon() int64 {
	h := s.header()
	if h.settings.Retention == 0 {
		return 0
	}
	return max(h.tail.Last-h.settings.Retention, 0)
}

// Bytes is the memory that the value uses.
func (s Series) Bytes() int {
	heads, words := s.trees()
	return len(s.body) + heads.Bytes() + words.Bytes()
}

// Editor changes a value. Its methods fail only for lack of memory, and have then changed nothing.
// Their arguments may be parts of the value.
type Editor struct {
	Series
	host datatype.Body
}

// Edit opens a value for changes.
func Edit(b datatype.Body) Editor { return Editor{Series{b.Space(), b.Value()}, b} }

// SetSettings replaces the options. Existing chunks keep their size.
func (e *Editor) SetSettings(s Settings) {
	h := e.header()
	if h.tail.Count > 0 {
		s.Uncompressed = h.settings.Uncompressed
	}
	h.settings = s
	if h.tail.Size == 0 || h.tail.Uncompressed != s.Uncompressed {
		h.tail = s.newChunk().Head
	}
}

func (s *Settings) newChunk() chunk.Chunk { return chunk.New(uint32(s.ChunkSize+7)&^7, s.Uncompressed) }

// grow makes the body after the header at least n bytes long.
func (e *Editor) grow(n int) error {
	if n <= len(e.rest()) {
		return nil
	}
	body, err := e.host.Resize(EmptySize + n)
	if err == nil {
		clear(body[len(e.body):])
		e.body = body
	}
	return err
}

// shrink makes the body after the header at most n bytes long.
func (e *Editor) shrink(n int) {
	if n < len(e.rest()) {
		e.body, _ = e.host.Resize(EmptySize + n) // a shorter value always succeeds
	}
}

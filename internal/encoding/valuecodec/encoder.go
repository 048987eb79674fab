package valuecodec

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
)

const (
	// level is a compromise. On JSON records, the next higher one saves 3% more, but takes twice the time and memory.
	level = zstd.SpeedDefault

	// windowBytes is how far back a match may be. An encoder has a buffer of about this size.
	windowBytes = 256 << 10

	// maxIdleEncoders bounds the encoders that are kept between calls. Each takes about 3 MiB.
	maxIdleEncoders = 4

	// sweepInterval is the time after which an unused encoder may be dropped. It is gone after twice that time.
	sweepInterval = time.Second
)

// An encoder compresses with one dictionary at a time, for one goroutine at a time.
type encoder struct {
	zstd         *zstd.Encoder // nil until load succeeds
	dictionaryID uint32
	frame        bytes.Buffer
	skipsHuffman bool // for blocks without matches
	used         bool // since the last sweep
}

func (e *encoder) has(dictionaryID uint32) bool {
	return e.zstd != nil && e.dictionaryID == dictionaryID
}

// scratch returns n bytes that are valid until the next call of compress.
func (e *encoder) scratch(n int) []byte {
	e.frame.Reset()
	e.frame.Grow(n)
	return e.frame.AvailableBuffer()[:n]
}

// load switches to a copy of a dictionary in zstd's format, or to none if the ID is 0.
func (e *encoder) load(dictionaryID uint32, formatted []byte) error {
	dictionary := zstd.WithEncoderDictDelete()
	if dictionaryID != 0 {
		dictionary = zstd.WithEncoderDict(formatted)
	}
	var err error
	if e.zstd != nil {
		err = e.zstd.ResetWithOptions(nil, dictionary)
	} else {
		e.zstd, err = zstd.NewWriter(nil, dictionary,
			zstd.WithEncoderLevel(level),
			zstd.WithWindowSize(windowBytes),
			zstd.WithEncoderConcurrency(1),
			zstd.WithEncoderCRC(false),
			zstd.WithAllLitEntropyCompression(true),
			zstd.WithLowerEncoderMem(true))
	}
	if err == nil {
		e.dictionaryID = dictionaryID
	}
	return err
}

// compress appends the compressed form of src to dst. It writes a stream, because ResetWithOptions creates the tables
// for one, and EncodeAll would add a second set.
func (e *encoder) compress(dst, src []byte) []byte {
	// Finding out that a Huffman table does not help is three quarters of the encoder's time for 1 KiB of random bytes.
	if random := looksRandom(src); random != e.skipsHuffman {
		if err := e.zstd.ResetWithOptions(nil, zstd.WithAllLitEntropyCompression(!random)); err != nil {
			return append(dst, src...)
		}
		e.skipsHuffman = random
	}
	e.frame.Reset()
	e.zstd.ResetContentSize(&e.frame, int64(len(src)))
	if _, err := e.zstd.Write(src); err != nil {
		return append(dst, src...)
	}
	if err := e.zstd.Close(); err != nil {
		return append(dst, src...)
	}
	return appendStripped(dst, e.frame.Bytes(), src)
}

// looksRandom reports whether a sample of the value's bytes has over 7 bits of entropy each. It counts the pairs of
// equal bytes, which are one in 256 pairs for random bytes, and one in 64 for Base64.
func looksRandom(value []byte) bool {
	const maxSample = 128
	var seen [256]uint8
	n := min(len(value), maxSample)
	stride := max(len(value)/maxSample, 1)
	equalPairs := 0
	for i := range n {
		b := value[i*stride]
		equalPairs += int(seen[b])
		seen[b]++
	}
	return equalPairs*128 < n*(n-1)/2
}

// An encoderCache keeps the encoders that were used last. Unlike a sync.Pool, it can find the one that has a given
// dictionary, and its size does not depend on the number of CPUs.
type encoderCache struct {
	mu       sync.Mutex
	idle     []*encoder // least recently used first
	taken    int        // encoders in use
	sweeping bool       // a sweep is scheduled
}

var encoders encoderCache

// take returns an encoder for the caller's sole use, if possible one that has the dictionary. It never waits for one.
func (c *encoderCache) take(dictionaryID uint32) *encoder {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.taken++
	i := slices.IndexFunc(c.idle, func(e *encoder) bool { return e.has(dictionaryID) })
	if i < 0 {
		if len(c.idle) == 0 || len(c.idle)+c.taken <= maxIdleEncoders {
			return new(encoder)
		}
		// An encoder allocates new tables when it gains its first dictionary or loses it, so avoid that.
		sameKind := func(e *encoder) bool { return (e.dictionaryID == 0) == (dictionaryID == 0) }
		i = max(slices.IndexFunc(c.idle, sameKind), 0)
	}
	e := c.idle[i]
	c.idle = slices.Delete(c.idle, i, i+1)
	return e
}

// put gives back an encoder that take returned.
func (c *encoderCache) put(e *encoder) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.taken--
	if len(c.idle) == maxIdleEncoders {
		c.idle = slices.Delete(c.idle, 0, 1)
	}
	e.used = true
	c.idle = append(c.idle, e)
	if !c.sweeping {
		c.sweeping = true
		time.AfterFunc(sweepInterval, c.sweep)
	}
}

// sweep drops the encoders that were not used since the last sweep, and with them their copies of users' data.
func (c *encoderCache) sweep() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle = slices.DeleteFunc(c.idle, func(e *encoder) bool { return !e.used })
	for _, e := range c.idle {
		e.used = false
	}
	c.sweeping = len(c.idle) > 0
	if c.sweeping {
		time.AfterFunc(sweepInterval, c.sweep)
	}
}

package valuecodec

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"
)

var errLength = errors.New("the lengths do not match the data")

// decoder is the process's only zstd decoder. It knows every live dictionary by its ID.
var decoder struct {
	once sync.Once
	zstd *zstd.Decoder

	// changes serializes changes to the set of dictionaries. Decoding needs no lock, because the library replaces that
	// set atomically.
	changes sync.Mutex

	lastID atomic.Uint32
	frames sync.Pool // of *[]byte, in which frames are rebuilt
}

func sharedDecoder() *zstd.Decoder {
	decoder.once.Do(func() {
		// A caller waits if the concurrency is used up, so leave room for goroutines that were preempted while they
		// decoded. NewReader fails only for invalid options.
		decoder.zstd, _ = zstd.NewReader(nil,
			zstd.WithDecoderConcurrency(2*runtime.GOMAXPROCS(0)),
			zstd.WithDecoderLowmem(true),
			zstd.WithDecodeAllCapLimit(true))
	})
	return decoder.zstd
}

// newID returns an unused dictionary ID. At ten dictionaries a second, the IDs last for 13 years.
func newID() uint32 {
	return decoder.lastID.Add(1)
}

// register gives the decoder a copy of a dictionary in zstd's format.
func register(formatted []byte) error {
	decoder.changes.Lock()
	defer decoder.changes.Unlock()
	return sharedDecoder().ResetWithOptions(nil, zstd.WithDecoderDicts(formatted))
}

// unregister drops the decoder's copy of a dictionary.
func unregister(id uint32) {
	decoder.changes.Lock()
	defer decoder.changes.Unlock()
	_ = sharedDecoder().ResetWithOptions(nil, zstd.WithDecoderDictDelete(id)) // fails only after Close
}

// decode fills dst from a compressed value that is not stored plain.
func decode(dst, src []byte, dictionaryID uint32) error {
	if len(src) == 0 || len(src) > len(dst) {
		return errLength
	}
	frame, _ := decoder.frames.Get().(*[]byte)
	if frame == nil {
		frame = new([]byte)
	}
	defer decoder.frames.Put(frame)
	*frame = appendFrame((*frame)[:0], src, dictionaryID, len(dst))

	// The decoder uses spare capacity for faster copies, so it must not see any.
	plain, err := sharedDecoder().DecodeAll(*frame, dst[:0:len(dst)])
	if err != nil {
		return err
	}
	if len(plain) != len(dst) {
		return errLength
	}
	if &plain[0] != &dst[0] {
		copy(dst, plain) // DecodeAll may move its output, as append does
	}
	return nil
}

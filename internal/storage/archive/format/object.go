package format

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"filippo.io/age"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/zeebo/xxh3"
)

// A data object is
//
//	magic | version 1 | encrypted 1 | number of marks 4 | marks | payload | checksum
//
// A mark is an offset and a time of 8 bytes each. The payload, which age may encrypt, is a sequence of frames:
//
//	codec 1 | original size 4 | compressed size 4 | bytes

// Version is that of the archive format. Raise it when an older release would misread an object.
const Version = 1

const (
	// PartSize is the most bytes of a stream or a base snapshot that one object holds.
	PartSize = 4 << 20
	// MaxObject bounds an object and its content. Only a shared state gets near it.
	MaxObject = 160 << 20
	// FrameSize is the most bytes that are compressed together.
	FrameSize = 64 << 10

	magic       = "CNAR"
	headerSize  = len(magic) + 6
	markSize    = 16
	frameHeader = 9
	sumSize     = 18
)

var (
	// ErrDamaged is the error for an object that was changed, truncated or renamed.
	ErrDamaged = errors.New("the object is damaged or truncated")
	// ErrKey is the error for an intact object that none of the identities decrypts.
	ErrKey = errors.New("the object is encrypted to another key")
	// ErrVersion is the error for an object of a later release.
	ErrVersion = errors.New("the archive has a newer format: use a newer clusternode")
)

// Codec is a compression method. The values are part of the format.
type Codec byte

const (
	Zstd   Codec = 1
	Snappy Codec = 2 // faster, and larger
)

// Mark says that a shard had the stream up to Offset at Time, in Unix milliseconds. It is never inside a transaction.
type Mark struct{ Offset, Time int64 }

// The options are constants, so the constructors cannot fail.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(2),
			zstd.WithWindowSize(FrameSize), zstd.WithEncoderCRC(false), zstd.WithLowerEncoderMem(true))
		return e
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderMaxWindow(1<<20))
		return d
	})
)

// Builder compresses the content of one object after another. The zero value is empty.
type Builder struct {
	frames []byte
	short  []byte // less than a frame, not compressed yet
	codec  Codec
	size   int
}

// Len returns the number of bytes that were added.
func (b *Builder) Len() int { return b.size }

// Add appends content.
func (b *Builder) Add(content []byte, codec Codec) {
	b.size += len(content)
	b.codec = codec
	for len(content) > 0 {
		n := min(len(content), FrameSize)
		if len(b.short)+n > FrameSize {
			b.flush()
		}
		if n == FrameSize {
			b.compress(content[:n])
		} else {
			b.short = append(b.short, content[:n]...)
		}
		content = content[n:]
	}
}

func (b *Builder) flush() {
	if len(b.short) > 0 {
		b.compress(b.short)
		b.short = b.short[:0]
	}
}

func (b *Builder) compress(content []byte) {
	start := len(b.frames)
	body := start + frameHeader
	b.frames = slices.Grow(b.frames, frameHeader+s2.MaxEncodedLen(len(content)))[:body]
	if b.codec == Snappy {
		b.frames = b.frames[:body+len(s2.EncodeSnappy(b.frames[body:cap(b.frames)], content))]
	} else {
		b.frames = zstdEncoder().EncodeAll(content, b.frames)
	}
	b.frames[start] = byte(b.codec)
	binary.BigEndian.PutUint32(b.frames[start+1:], uint32(len(content)))
	binary.BigEndian.PutUint32(b.frames[start+5:], uint32(len(b.frames)-body))
}

// Finish returns the object, encrypted if there are recipients, and empties the builder. Marks are not encrypted.
func (b *Builder) Finish(name string, marks []Mark, recipients []age.Recipient) ([]byte, error) {
	b.flush()
	frames := b.frames
	b.frames, b.size = b.frames[:0], 0
	encryption := len(recipients) * (2048 + len(frames)/2048)
	out := make([]byte, 0, headerSize+markSize*len(marks)+len(frames)+encryption+sumSize)
	out = append(append(out, magic...), Version, byte(min(len(recipients), 1)))
	out = binary.BigEndian.AppendUint32(out, uint32(len(marks)))
	for _, m := range marks {
		out = binary.BigEndian.AppendUint64(out, uint64(m.Offset))
		out = binary.BigEndian.AppendUint64(out, uint64(m.Time))
	}
	if len(recipients) == 0 {
		return seal(name, append(out, frames...)), nil
	}
	buffer := bytes.NewBuffer(out)
	w, err := age.Encrypt(buffer, recipients...)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(frames)
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	return seal(name, buffer.Bytes()), nil
}

// checksum covers the name too, so that one object cannot pass for another.
func checksum(name string, body []byte) string {
	return fmt.Sprintf("\n%016x\n", xxh3.HashSeed(body, xxh3.HashString(name)))
}

func seal(name string, body []byte) []byte { return append(body, checksum(name, body)...) }

// Verify checks the checksum of any object. It needs no key.
func Verify(name string, object []byte) error {
	if n := len(object) - sumSize; n < 0 || string(object[n:]) != checksum(name, object[:n]) {
		return ErrDamaged
	}
	return nil
}

// Data is a verified data object.
type Data struct {
	Marks     []Mark
	Encrypted bool
	payload   []byte
}

// Open verifies a data object. The result refers to its bytes.
func Open(name string, object []byte) (Data, error) {
	if err := Verify(name, object); err != nil {
		return Data{}, err
	}
	body := object[:len(object)-sumSize]
	if len(body) < headerSize || string(body[:len(magic)]) != magic {
		return Data{}, ErrDamaged
	}
	header, body := body[len(magic):headerSize], body[headerSize:]
	count := int64(binary.BigEndian.Uint32(header[2:]))
	switch {
	case header[0] != Version:
		return Data{}, ErrVersion
	case count*markSize > int64(len(body)):
		return Data{}, ErrDamaged
	}
	d := Data{Encrypted: header[1] != 0, payload: body[count*markSize:]}
	for m := range slices.Chunk(body[:count*markSize], markSize) {
		d.Marks = append(d.Marks, Mark{Offset: int64(binary.BigEndian.Uint64(m)), Time: int64(binary.BigEndian.Uint64(m[8:]))})
	}
	return d, nil
}

// Content decrypts and decompresses the object, and appends the result to dst. More than limit bytes are an error.
func (d Data) Content(dst []byte, limit int, identities []age.Identity) ([]byte, error) {
	frames, err := d.decrypt(identities)
	if err != nil {
		return nil, err
	}
	for len(frames) > 0 {
		if len(frames) < frameHeader {
			return nil, ErrDamaged
		}
		codec, size, stored := Codec(frames[0]), binary.BigEndian.Uint32(frames[1:]), binary.BigEndian.Uint32(frames[5:])
		frames = frames[frameHeader:]
		if size > FrameSize || int(size) > limit || int64(stored) > int64(len(frames)) {
			return nil, ErrDamaged
		}
		start, end := len(dst), len(dst)+int(size)
		dst = slices.Grow(dst, int(size))[:end]
		if !decompress(dst[start:end:end], frames[:stored], codec) {
			return nil, ErrDamaged
		}
		frames = frames[stored:]
		limit -= int(size)
	}
	return dst, nil
}

func (d Data) decrypt(identities []age.Identity) ([]byte, error) {
	if !d.Encrypted {
		return d.payload, nil
	}
	r, err := age.Decrypt(bytes.NewReader(d.payload), identities...)
	if len(identities) == 0 || errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, ErrKey
	}
	if err != nil {
		return nil, ErrDamaged
	}
	frames := bytes.NewBuffer(make([]byte, 0, len(d.payload)+bytes.MinRead))
	if _, err := io.Copy(frames, r); err != nil {
		return nil, ErrDamaged
	}
	return frames.Bytes(), nil
}

// decompress reports whether the frame fills dst exactly.
func decompress(dst, frame []byte, codec Codec) bool {
	switch codec {
	case Snappy:
		if n, err := s2.DecodedLen(frame); err != nil || n != len(dst) {
			return false
		}
		_, err := s2.Decode(dst, frame)
		return err == nil
	case Zstd:
		out, err := zstdDecoder().DecodeAll(frame, dst[:0])
		copy(dst, out) // the decoder may have used another buffer
		return err == nil && len(out) == len(dst)
	}
	return false
}

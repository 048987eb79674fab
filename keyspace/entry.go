package keyspace

import (
	"unsafe"

	"clusternode/internal/sys/coldcopy"
	"clusternode/object"
)

// Entry points to the arena block that holds a key and its value. The zero Entry represents a
// missing key. An Entry, and every slice taken from it, is invalid after the next write to its
// partition and after the slot is unlocked.
//
// The block has these fields, with sizes in bytes:
//
//	header 8 | expiry 8, if any | key length 8, if extended | value length 8, if extended | key | value
//
// The header has these fields, with sizes in bits, starting at the lowest bit:
//
//	type 3 | encoding 3 | has expiry 1 | snapshot parity 1 | access 24 | key length 8 | value length 24
//
// A key length of 255 or a value length of 2^24-1 means that the real length is in the extended
// field. The parity bit shows whether a snapshot still needs the entry (snapshot_save.go). The
// access bits hold the LRU or LFU data (access.go). The extended value length also marks a compressed
// value (compressed.go).
type Entry struct{ p unsafe.Pointer }

const (
	headerSize = 8
	extraSize  = 8 // size of each optional field

	encShift   = 3
	expireBit  = 1 << 6
	lruShift   = 8
	lruMask    = 1<<24 - 1
	keyShift   = 32
	keyExt     = 1<<8 - 1
	valueShift = 40
	valueExt   = 1<<24 - 1
)

// MaxKey and MaxValue are the maximum lengths of a key and a value, in bytes.
const (
	MaxKey   = 1<<32 - 1
	MaxValue = 1<<32 - 1
)

// entrySize returns the number of bytes that an entry needs.
func entrySize(keyLen, valueLen int, hasExpire bool) int {
	size := headerSize + keyLen + valueLen
	if hasExpire {
		size += extraSize
	}
	if keyLen >= keyExt {
		size += extraSize
	}
	if valueLen >= valueExt {
		size += extraSize
	}
	return size
}

func (e Entry) header() uint64     { return *(*uint64)(e.p) }
func (e Entry) setHeader(h uint64) { *(*uint64)(e.p) = h }

func (e Entry) word(offset int) *uint64 {
	return (*uint64)(unsafe.Add(e.p, offset))
}

// layout returns where the key and the value begin and how long they are.
func (e Entry) layout() (keyAt, keyLen, valueAt, valueLen int) {
	h := e.header()
	keyAt = headerSize + int(h>>3&8) // the expiry bit, times 8
	keyLen = int(h >> keyShift & keyExt)
	valueLen = int(h >> valueShift)
	if keyLen == keyExt || valueLen == valueExt {
		return e.layoutExtended(keyAt, keyLen, valueLen)
	}
	return keyAt, keyLen, keyAt + keyLen, valueLen
}

func (e Entry) layoutExtended(at, keyLen, valueLen int) (int, int, int, int) {
	if keyLen == keyExt {
		keyLen = int(*e.word(at))
		at += extraSize
	}
	if valueLen == valueExt {
		field := *e.word(at)
		if field >= decodedBit {
			field &= lengthMask
		}
		valueLen = int(field)
		at += extraSize
	}
	return at, keyLen, at + keyLen, valueLen
}

// Exists reports whether e refers to an entry.
func (e Entry) Exists() bool { return e.p != nil }

// Key returns the key without copying it. The caller must not modify it.
func (e Entry) Key() []byte {
	at, n, _, _ := e.layout()
	return unsafe.Slice((*byte)(unsafe.Add(e.p, at)), n)
}

// Value returns the value without copying it. The caller may modify the bytes, but not the length,
// if it holds the slot lock and got e from Part.Own. A compressed value is decoded into new memory
// on each call; see Reader.
func (e Entry) Value() []byte {
	h := e.header()
	keyLen, n := int(h>>keyShift&keyExt), int(h>>valueShift)
	if keyLen == keyExt || n == valueExt {
		return e.extendedValue()
	}
	return unsafe.Slice((*byte)(unsafe.Add(e.p, headerSize+int(h>>3&8)+keyLen)), n)
}

// hasKey reports whether the entry's key equals key.
func (e Entry) hasKey(key []byte) bool {
	at, n, _, _ := e.layout()
	return n == len(key) && string(unsafe.Slice((*byte)(unsafe.Add(e.p, at)), n)) == string(key)
}

// Type is the type of the value.
func (e Entry) Type() Type { return Type(e.header() & 7) }

// Encoding is the representation of the value.
func (e Entry) Encoding() Encoding {
	h := e.header()
	return object.EncodingOf(Type(h&7), h>>encShift&7)
}

// SetEncoding sets the encoding in the header. The caller must convert the value.
func (e Entry) SetEncoding(enc Encoding) {
	e.setHeader(e.header()&^(7<<encShift) | enc.Bits()<<encShift)
}

// HasExpire reports whether the key has a time to live.
func (e Entry) HasExpire() bool { return e.header()&expireBit != 0 }

// ExpireAt returns the expiration time in Unix milliseconds. It is valid only if HasExpire is true.
func (e Entry) ExpireAt() int64 { return int64(*e.word(headerSize)) }

func (e Entry) setExpireAt(at int64) { *e.word(headerSize) = uint64(at) }

// blockLen returns the number of bytes that the entry uses in its block.
func (e Entry) blockLen() int {
	_, _, at, n := e.layout()
	return at + n
}

// write stores an entry in a block of at least entrySize bytes. The value is copied first, so it
// may alias the block. The key must not.
func (e Entry) write(p *Part, key []byte, t Type, enc Encoding, value []byte, expireAt int64, hasExpire bool, lru uint32) {
	at := entrySize(len(key), len(value), hasExpire) - len(value)
	coldcopy.Copy(unsafe.Slice((*byte)(unsafe.Add(e.p, at)), len(value)), value)
	e.writeHead(p, key, t, enc, len(value), expireAt, hasExpire, lru)
}

// writeHead writes everything except the value.
func (e Entry) writeHead(p *Part, key []byte, t Type, enc Encoding, valueLen int, expireAt int64, hasExpire bool, lru uint32) {
	h := uint64(t&7) | enc.Bits()<<encShift | uint64(lru&lruMask)<<lruShift | p.parity()
	at := headerSize
	if hasExpire {
		h |= expireBit
		e.setExpireAt(expireAt)
		at += extraSize
	}
	if len(key) >= keyExt {
		h |= keyExt << keyShift
		*e.word(at) = uint64(len(key))
		at += extraSize
	} else {
		h |= uint64(len(key)) << keyShift
	}
	if valueLen >= valueExt {
		h |= valueExt << valueShift
		*e.word(at) = uint64(valueLen)
		at += extraSize
	} else {
		h |= uint64(valueLen) << valueShift
	}
	e.setHeader(h)
	copy(unsafe.Slice((*byte)(unsafe.Add(e.p, at)), len(key)), key)
}

package rdb

import (
	"encoding/binary"
	"io"
)

// PayloadInfo describes a DUMP payload that need not be in memory.
type PayloadInfo struct {
	Version int

	kind kind
	in   io.ReaderAt
	size int64
}

// InspectPayload reads the type and version of a payload of size bytes. It does not verify the checksum.
func InspectPayload(in io.ReaderAt, size int64) (PayloadInfo, error) {
	if size <= payloadTail {
		return PayloadInfo{}, ErrPayload
	}
	var b [3]byte
	if _, err := in.ReadAt(b[:1], 0); err != nil {
		return PayloadInfo{}, err
	}
	if _, err := in.ReadAt(b[1:], size-payloadTail); err != nil {
		return PayloadInfo{}, err
	}
	return PayloadInfo{Version: int(binary.LittleEndian.Uint16(b[1:])), kind: kind(b[0]), in: in, size: size}, nil
}

// MayLink reports whether the value has a type that can name other keys, as a time series does.
func (p PayloadInfo) MayLink() bool {
	if p.kind != kindModule {
		return false
	}
	var id [9]byte
	n, _ := p.in.ReadAt(id[:], 1) // a short ID has no type
	t, _, _ := NewReader(id[:n], p.Version).registered(p.kind)
	return t != nil && t.Links != nil
}

// TypeName returns the name of the value's type as TYPE does, if that is a registered type, and otherwise "".
func (p PayloadInfo) TypeName() string {
	var id []byte
	if p.kind == kindModule {
		id = make([]byte, 9)
		n, _ := p.in.ReadAt(id, 1) // a short ID has no type
		id = id[:n]
	}
	if t, _, _ := NewReader(id, p.Version).registered(p.kind); t != nil {
		return t.Name
	}
	return ""
}

// HasFieldTTLs reports whether the value is a hash in a form that has field TTLs.
func (p PayloadInfo) HasFieldTTLs() bool { return p.kind >= kindHashTTLOld && p.kind <= kindPackTTL }

// Fields calls f for each field of a hash for which HasFieldTTLs is true, without loading the hash. expireAt is in
// Unix milliseconds, or 0 for none. The slices are valid during the call.
func (p PayloadInfo) Fields(f func(field, value []byte, expireAt int64) error) error {
	size := p.size - 1 - payloadTail
	window := min(max(4*size, 1024), windowSize)
	src := source{in: io.NewSectionReader(p.in, 1, size), size: size, noSum: true, other: make([]byte, 0, window)}
	d := decoder{Reader: &Reader{b: make([]byte, 0, window), src: &src, version: p.Version}, passing: true}
	if !p.HasFieldTTLs() {
		return d.corrupt("type %d is not a hash with field TTLs", p.kind)
	}
	var first uint64
	var err error
	if p.kind == kindHashTTL || p.kind == kindPackTTL {
		if first, err = d.uint64(); err != nil {
			return err
		}
	}
	if p.kind == kindPackTTL || p.kind == kindPackTTLOld {
		n, elements, err := d.packed(d.listpack)
		if err != nil {
			return err
		}
		if n%3 != 0 {
			return d.corrupt("invalid hash of %d elements", n)
		}
		for t := range triples(elements, &err) {
			if err := f(t.field, t.value, t.expireAt); err != nil {
				return err
			}
		}
		return d.triplesError(err)
	}
	n, err := d.count(3)
	for ; n > 0 && err == nil; n-- {
		var t triple
		if t, err = d.fieldTTL(p.kind, first); err == nil {
			err = f(t.field, t.value, t.expireAt)
		}
	}
	return err
}

package rdb

import (
	"fmt"
	"io"

	"clusternode/internal/datatype"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/encoding/lzf"
	"clusternode/object"
)

// Versions of files that can be asked for.
const version70 = 10 // Redis 7.0

// FileOptions are what is left open of a file.
type FileOptions struct {
	// Version is 10, that of Redis 7.0, or 11, that of Redis 7.2; 0 is 11. A file
	// of version 10 has sets without listpacks and streams without the times of
	// consumers' last successes, and in it hashes lose the times to live of their
	// fields, see FileWriter.LostTTLs. VersionValkey writes a file for Valkey 9.
	Version int
	// FieldTTLs: there may be hashes whose fields have times to live. As version
	// 11 has no form for them, the file gets version 12, that of Redis 7.4 and
	// 8.0. That has to be said before the first byte is written.
	FieldTTLs bool
	// ExtendedStreams: there may be streams with idempotency state or NACKed
	// entries, so the file gets version 14, that of Redis 8.8. Any other version
	// omits that state, see FileWriter.ReducedStreams.
	ExtendedStreams bool
	// CodedValues: there may be values of registered types with a type code, such
	// as arrays. No older version can hold them, so the file gets version 14
	// whatever Version says.
	CodedValues bool
	// Compress: strings above 20 bytes are written in LZF if that is shorter; short ones
	// are not all tried where that was in vain for many of their length.
	Compress bool
	// Checksum: the file ends with its CRC, otherwise with zeros.
	Checksum bool
}

// Aux is a fact about a file.
type Aux struct{ Name, Value string }

// Entry is a key with its value and what is known of it.
type Entry struct {
	Key      []byte
	Value    Value
	Space    *object.Space // where the value's trees are
	ExpireAt int64         // unix milliseconds; 0: never
	Idle     int64         // seconds since it was used; -1: not written
	Freq     int           // how often, 0 to 255; -1: not written
}

// FileWriter writes a file. Values are written as they are read: it keeps no
// more than flushSize bytes and one element. An error of the underlying writer
// is returned by all later calls.
type FileWriter struct {
	w       Writer
	out     sink
	version int
}

// flushSize is how many bytes are collected before they are written.
const flushSize = 64 << 10

// sink is where a Writer gives its bytes to when there are many of them.
type sink struct {
	out     io.Writer
	sum     uint64
	noSum   bool
	written int64
	err     error
	// rest is called between two elements when flushSize bytes were written since the last
	// time; nil: never. An error ends the writing.
	rest  func() error
	since int // bytes; 0 without rest
}

// pause calls rest if it is time.
func (s *sink) pause() {
	if s.since >= flushSize && s.err == nil {
		s.since, s.err = 0, s.rest()
	}
}

// write passes b on.
func (s *sink) write(b []byte) {
	if s.err != nil || len(b) == 0 {
		return
	}
	if !s.noSum {
		s.sum = crc64.Update(s.sum, b)
	}
	var n int
	n, s.err = s.out.Write(b)
	s.written += int64(n)
	if s.rest != nil {
		s.since += n
	}
	if s.err == nil && n < len(b) {
		s.err = io.ErrShortWrite
	}
}

// NewFileWriter writes to out, 64 KiB at a time.
func NewFileWriter(out io.Writer, o FileOptions) *FileWriter {
	w := &FileWriter{version: Version}
	switch {
	case o.CodedValues:
		w.version = datatype.CodesVersion
	case o.Version == version70:
		w.version = version70
	case o.Version == versionValkey:
		w.version = versionValkey
	case o.ExtendedStreams:
		w.version = versionExtendedStreams
	case o.FieldTTLs:
		w.version = versionHashTTL
	}
	w.out = sink{out: out, noSum: !o.Checksum}
	w.w = Writer{Buf: make([]byte, 0, flushSize+flushSize/4), Options: Options{Compress: o.Compress, Old: w.version == version70, Valkey: w.version == versionValkey}, sink: &w.out}
	w.w.PlainStreams = w.version != versionExtendedStreams
	if o.Compress {
		w.w.lzf, w.w.vain = compressors.Get().(*lzf.Compressor), new(vain)
	}
	return w
}

// Header writes the signature and facts about the file, in their order.
func (w *FileWriter) Header(aux []Aux) error {
	if w.version == versionValkey {
		w.w.Buf = fmt.Appendf(w.w.Buf, "%s%03d", signatureValkey, w.version)
	} else {
		w.w.Buf = fmt.Appendf(w.w.Buf, "%s%04d", signature, w.version)
	}
	for _, a := range aux {
		w.w.byte(opAux)
		w.w.string([]byte(a.Name))
		w.w.string([]byte(a.Value))
	}
	return w.done()
}

// Function writes the code of a library.
func (w *FileWriter) Function(code []byte) error {
	w.w.byte(opFunction)
	w.w.string(code)
	return w.done()
}

// SelectDB begins a database of so many keys, some of which expire. With
// keys < 0 nothing is said of that, as it suits a database that was there before.
func (w *FileWriter) SelectDB(db, keys, expires int) error {
	w.w.byte(opDB)
	w.w.length(uint64(db))
	if keys >= 0 {
		w.w.byte(opResize)
		w.w.length(uint64(keys))
		w.w.length(uint64(expires))
	}
	return w.done()
}

// Key writes a key with its value.
func (w *FileWriter) Key(e Entry) error {
	if w.out.err != nil {
		return w.out.err
	}
	k := w.w.kind(e.Space, e.Value)
	if k == kindNone {
		w.w.fail(fmt.Errorf("%w: %q", ErrUnknownType, cut(e.Key)))
		return w.out.err
	}
	if k >= datatype.FirstCode && w.version != datatype.CodesVersion {
		w.w.fail(fmt.Errorf("rdb: the type of key %q has no format in RDB version %d", cut(e.Key), w.version))
		return w.out.err
	}
	if k > kindStream3 && k < datatype.FirstCode && w.version < versionHashTTL {
		return fmt.Errorf("%w: %q", ErrFieldTTLs, cut(e.Key))
	}
	if e.ExpireAt != 0 {
		w.w.byte(opExpireMS)
		w.w.millis(e.ExpireAt)
	}
	if e.Idle >= 0 {
		w.w.byte(opIdle)
		w.w.length(uint64(e.Idle))
	}
	if e.Freq >= 0 {
		w.w.byte(opFreq)
		w.w.byte(byte(e.Freq))
	}
	w.w.byte(byte(k))
	w.w.string(e.Key)
	if k == kindModule {
		w.w.registered(e.Space, e.Value, e.Key)
	} else {
		w.w.body(e.Space, e.Value, k)
	}
	return w.done()
}

// done ends a part of the file.
func (w *FileWriter) done() error {
	w.w.full()
	return w.out.err
}

// Flush passes on what has been collected.
func (w *FileWriter) Flush() error {
	w.w.flush()
	return w.out.err
}

// Close ends the file and passes all of it on. The underlying writer stays open.
func (w *FileWriter) Close() error {
	w.w.byte(opEnd)
	w.w.flush()
	sum := w.out.sum // 0 if it was not kept
	w.w.millis(int64(sum))
	w.w.flush()
	if w.w.lzf != nil {
		compressors.Put(w.w.lzf)
		w.w.lzf = nil
	}
	return w.out.err
}

// Written is how many bytes the file has so far.
func (w *FileWriter) Written() int64 { return w.out.written + int64(len(w.w.Buf)) }

// LostTTLs is how many times to live of fields were left out, because a file of
// version 10 has no form for them. The fields are there.
func (w *FileWriter) LostTTLs() int { return w.w.lost }

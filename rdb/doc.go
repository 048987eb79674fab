// Package rdb reads and writes Redis' serialization format: the payloads of DUMP and RESTORE, and
// the RDB files used for persistence and full resynchronization. internal/snapshot decides when to
// save and load them.
//
// # Terms
//
//   - Value: the type, encoding and bytes of a keyspace entry.
//   - Kind: the RDB type byte, which gives the type and encoding of the value that follows.
//   - Payload: a kind, a value, the RDB version and a CRC.
//   - Packed form: a string that holds a whole small collection. It is a listpack or an intset or,
//     before Redis 7.0, a ziplist or a zipmap.
//   - File: a signature with the version, a sequence of items, and a checksum.
//   - Item: one element of a file, such as a key, an auxiliary field or a database selector.
//   - Window: a buffer that holds the part of a file that is being read.
//   - Shell: a buffer on the Go heap in which a value is built before it has an entry.
//
// # Versions
//
// The package reads Redis' versions up to 17 and Valkey's versions 80 and 81. docs/data/migrating.md
// lists the values in them that cannot be loaded. It writes these versions:
//
//	11  Redis 7.2  by default, because more servers can read it than the later ones
//	12  Redis 7.4  for hash field TTLs
//	14  Redis 8.8  for streams with idempotency state or NACKed entries, and for arrays
//	10  Redis 7.0  on request
//	80  Valkey 9   on request
//
// A file's version precedes its first key, so the caller must declare in [FileOptions] which of
// these values may occur. A hash with field TTLs is an error in version 11. Version 10 omits such
// TTLs, and [FileWriter.LostTTLs] counts them.
//
// # Encoding
//
//	length   00LLLLLL | 01LLLLLL LLLLLLLL | 10000000 and 4 bytes | 10000001 and 8 bytes
//	string   length, bytes
//	         11000000 int8 | 11000001 int16 | 11000010 int32
//	         11000011 length packed, length, LZF
//
//	kind     contents                         kind     contents
//	0        string                           14       count, ziplists
//	1        count, elements                  18       count, (1, element | 2, listpack)
//	2        count, members                   11 20    intset; listpack
//	3 5      count, (member, score)           12 17    ziplist; listpack
//	4        count, (field, value)            9 13 16  zipmap; ziplist; listpack
//	24       first expiry, count,             25       first expiry, listpack of
//	         (expiry, field, value)                    fields, values, expiries
//	15 19 21 stream, see read_stream.go       22 23    older 24 and 25, see hash_ttl.go
//	26 27    stream, see stream_extended.go
//	28       array, see unsupported.go        29-32    hash, see hash_template.go
//
// Lengths and stream IDs are big-endian. Other numbers are little-endian.
//
// # Files
//
// Files are read and written as streams, in bounded memory. A value is processed element by
// element, or in batches of at most 1 MiB, so a large collection is never in memory twice. A
// [FileReader] uses two windows of 128 KiB, plus the current string and the value that it builds.
//
// The caller decides what to do with a key that is expired, duplicated or empty ([ErrEmpty]). A
// value that the caller does not request is skipped without being decoded. Arrays and module values
// need a format that is registered in package datatype. Otherwise they are refused with their key
// and type.
//
// # Untrusted input
//
// A [Reader] validates everything. It checks counts against the remaining bytes and traverses
// packed forms completely. Members and fields must be unique, scores must be numbers, and streams
// must be consistent. The rest of the node relies on these checks, so sanitize-dump-payload cannot
// disable them. Memory is allocated as elements arrive: if the length of the input is unknown, a
// count cannot be checked and must not determine an allocation.
//
// Errors give the byte offset and the problem. All errors about invalid input wrap [ErrCorrupt],
// and those about truncated input also wrap io.ErrUnexpectedEOF.
//
// # Memory
//
// A Reader returns slices of its input and of its own two buffers. It builds trees in the
// object.Space that it is given, so the caller must either store a [Value] or free it. A FileReader
// reuses its windows, so the bytes of an item or a value are valid only until the next item. A
// [Writer] never modifies a value.
//
// # Where to start
//
// Start with format.go, which lists the versions and kinds.
//
//   - Lengths and strings: reader.go and writer.go.
//   - Values: read.go and write.go, with read_*.go and write_*.go for each type. same.go is the
//     fast path for listpacks that need no conversion. ziplist.go and zipmap.go read the old packed
//     forms.
//   - Payloads: payload.go, payload_read.go (streaming) and functions.go (FUNCTION DUMP). copy.go
//     turns a value in a file into a payload.
//   - Files: file.go (layout and opcodes), file_reader.go, file_writer.go and source.go (windows).
//   - Other types: registered.go calls the formats of package datatype. unsupported.go and newer.go
//     refuse values, and skip.go and module.go skip them.
//   - Other servers: enterprise.go (opcodes of Redis Enterprise) and valkey_search.go (its AUX record).
package rdb

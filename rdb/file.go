package rdb

import (
	"bytes"
	"errors"
	"fmt"
)

// A file is
//
//	REDIS and four digits of the version, or VALKEY and three
//	any of
//	    250 name value            a fact about the file, strings
//	    254 n                     the database of what follows
//	    251 n n                   keys in it, and how many of them expire
//	    244 n n n                 a slot, its keys, and how many of them expire
//	    242 ID n strings          from version 15 on: a hash template
//	    243 n, parts              from version 13 on: what modules attach to the next key
//	    243 name, n, ranges       in Valkey: slots that are being imported
//	    245 string                a library of functions
//	    247 ID, parts             data of a module
//	    253 seconds 4 | 252 milliseconds 8    when the next key expires
//	    248 n | 249 byte          seconds the next key was not used; how often it was
//	    107 n | 121 n             in Redis Enterprise: see enterprise.go
//	    kind key value
//	255, and from version 5 on the CRC of all before, 8 bytes, or 0: none
const (
	opTemplate    = 242
	opKeyMetadata = 243
	opSlot        = 244
	opFunction    = 245
	opFunctionRC  = 246
	opModuleAux   = 247
	opIdle        = 248
	opFreq        = 249
	opAux         = 250
	opResize      = 251
	opExpireMS    = 252
	opExpire      = 253
	opDB          = 254
	opEnd         = 255
)

// signature is how a file begins, and how long that is with the version.
const (
	signature       = "REDIS"
	signatureValkey = "VALKEY"
	signatureSize   = 9
)

// HasSignature reports whether what begins with head claims to be a file, and not
// commands, which stand in its place in an append-only file.
func HasSignature(head []byte) bool {
	return bytes.HasPrefix(head, []byte(signature)) || bytes.HasPrefix(head, []byte(signatureValkey))
}

// versionSum is the first version with a checksum.
const versionSum = 5

// Errors of files.
var (
	// ErrNoFile is returned for what begins as no file does.
	ErrNoFile = fmt.Errorf("%w: wrong signature", ErrCorrupt)
	// ErrChecksum is returned at the end of a file whose checksum is another.
	ErrChecksum = fmt.Errorf("%w: wrong checksum", ErrCorrupt)
	// ErrFieldTTLs is returned for a hash whose fields have times to live by a
	// writer that was told that there are none.
	ErrFieldTTLs = errors.New("rdb: hash field TTLs cannot be stored in RDB version 11")
)

// VersionError is returned for a file of a version that cannot be read.
type VersionError struct{ Version int }

func (e *VersionError) Error() string {
	return fmt.Sprintf("Can't handle RDB format version %d", e.Version)
}

// Unwrap makes it an ErrCorrupt.
func (e *VersionError) Unwrap() error { return ErrCorrupt }

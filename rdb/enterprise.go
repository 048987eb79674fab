package rdb

import "fmt"

// The opcodes of Redis Enterprise, which also runs Redis Cloud and Azure Managed Redis. They stand between the keys of
// a file, in the range of the kinds, and are not part of a value. librdb describes them.
const (
	opEnterpriseCAS   = 101 // layout unknown
	opEnterpriseFlags = 102 // layout unknown
	opEnterpriseLRU   = 107 // one number
	opEnterpriseSlot  = 121 // one number
)

// enterpriseOpcode skips what follows an opcode of Redis Enterprise. It reports false for any other byte.
func (r *Reader) enterpriseOpcode(op byte) (skipped bool, err error) {
	if r.version >= versionValkey {
		return false, nil
	}
	switch op {
	case opEnterpriseLRU, opEnterpriseSlot:
		return true, r.skipNumber()
	case opEnterpriseCAS, opEnterpriseFlags:
		return false, &UnsupportedError{Type: fmt.Sprintf("opcode %d of Redis Enterprise (a CAS value or flags)", op), encoding: true}
	}
	return false, nil
}

// gzipSignature begins a compressed export of Redis Enterprise.
const gzipSignature = "\x1f\x8b"

type gzipError struct{}

func (gzipError) Error() string {
	return "the file is compressed with gzip: decompress it with gunzip first"
}

func (gzipError) Unwrap() error { return ErrNoFile }

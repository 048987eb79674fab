package dumpconv

import (
	"encoding/binary"
	"fmt"
	"io"

	"clusternode/rdb"
)

// Parts of the RDB format.
const (
	opAux      = 250
	opIdle     = 248
	opFreq     = 249
	opExpireMS = 252
	opDB       = 254
	length64   = 0x81

	// EndOfFile precedes the checksum.
	EndOfFile = 255
)

// Signature returns the beginning of an RDB file. Its length is the same for all versions.
func Signature(version int) []byte {
	if version >= rdb.VersionValkey {
		return fmt.Appendf(nil, "VALKEY%03d", version)
	}
	return fmt.Appendf(nil, "REDIS%04d", version)
}

// AppendAux appends an AUX field of an RDB file.
func AppendAux(b []byte, name, value string) []byte {
	return appendString(appendString(append(b, opAux), []byte(name)), []byte(value))
}

func appendLength(b []byte, n int64) []byte {
	if n < 1<<6 {
		return append(b, byte(n))
	}
	return binary.BigEndian.AppendUint64(append(b, length64), uint64(n))
}

func appendString(b, s []byte) []byte { return append(appendLength(b, int64(len(s))), s...) }

// KeyCopier writes some keys of an RDB file as the body of another. Unlike rdb.FileWriter, it needs no decoded values,
// so its memory does not depend on their size.
type KeyCopier struct {
	to io.Writer
	db int

	head    []byte // what precedes the value
	key     []byte
	started bool // the key was written
}

// NewKeyCopier returns a KeyCopier whose output begins by selecting a database.
func NewKeyCopier(to io.Writer) *KeyCopier { return &KeyCopier{to: to, db: -1} }

// Add copies the reader's current key into the database it.DB.
func (c *KeyCopier) Add(in *rdb.FileReader, it rdb.Item) error {
	c.head = c.head[:0]
	if it.DB != c.db {
		c.db = it.DB
		c.head = appendLength(append(c.head, opDB), int64(it.DB))
	}
	if it.HasExpire {
		c.head = binary.LittleEndian.AppendUint64(append(c.head, opExpireMS), uint64(it.ExpireAt))
	}
	if it.Idle >= 0 {
		c.head = appendLength(append(c.head, opIdle), it.Idle)
	}
	if it.Freq >= 0 {
		c.head = append(c.head, opFreq, byte(it.Freq))
	}
	c.key, c.started = it.Name, false
	return in.WriteValue((*valueWriter)(c))
}

// valueWriter takes the parts of a value. It inserts the key after the first byte, which is the type.
type valueWriter KeyCopier

func (c *valueWriter) Write(b []byte) (int, error) {
	n := len(b)
	if !c.started && n > 0 {
		c.started = true
		c.head = appendString(append(c.head, b[0]), c.key)
		if _, err := c.to.Write(c.head); err != nil {
			return 0, err
		}
		b = b[1:]
	}
	_, err := c.to.Write(b)
	return n, err
}

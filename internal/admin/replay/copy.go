package replay

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"clusternode/rdb"
)

// Parts of the RDB format.
const (
	opIdle     = 248
	opFreq     = 249
	opExpireMS = 252
	opDB       = 254
	opEnd      = 255
	length64   = 0x81

	signatureSize = 9
)

// copier writes some keys of an RDB file to another. Unlike rdb.FileWriter, it needs no decoded values, so its memory
// does not depend on their size.
type copier struct {
	behindWriter
	db int

	key     []byte
	started bool // the key was written
}

func newCopier(dir string) (*copier, error) {
	file, err := os.CreateTemp(dir, "keys-")
	return &copier{behindWriter: behindWriter{file: file, buf: make([]byte, signatureSize)}}, err
}

func appendLength(b []byte, n int64) []byte {
	if n < 1<<6 {
		return append(b, byte(n))
	}
	return binary.BigEndian.AppendUint64(append(b, length64), uint64(n))
}

// add copies the reader's current key.
func (c *copier) add(in *rdb.FileReader, it rdb.Item) error {
	if it.DB != c.db {
		c.db = it.DB
		c.buf = appendLength(append(c.buf, opDB), int64(it.DB))
	}
	if it.HasExpire {
		c.buf = binary.LittleEndian.AppendUint64(append(c.buf, opExpireMS), uint64(it.ExpireAt))
	}
	if it.Idle >= 0 {
		c.buf = appendLength(append(c.buf, opIdle), it.Idle)
	}
	if it.Freq >= 0 {
		c.buf = append(c.buf, opFreq, byte(it.Freq))
	}
	c.key, c.started = it.Name, false
	return in.WriteValue(c)
}

// Write takes a part of a value. It inserts the key after the first byte, which is the type.
func (c *copier) Write(b []byte) (int, error) {
	n := len(b)
	if !c.started && n > 0 {
		c.started = true
		c.buf = append(appendLength(append(c.buf, b[0]), int64(len(c.key))), c.key...)
		b = b[1:]
	}
	_, err := c.behindWriter.Write(b)
	return n, err
}

// finish completes the file, with the RDB version of its source and no checksum.
func (c *copier) finish(version int) error {
	signature := fmt.Sprintf("REDIS%04d", version)
	if version >= rdb.VersionValkey {
		signature = fmt.Sprintf("VALKEY%03d", version)
	}
	c.buf = binary.LittleEndian.AppendUint64(append(c.buf, opEnd), 0)
	errEnd := c.flush()
	_, errStart := c.file.WriteAt([]byte(signature), 0)
	return errors.Join(errEnd, errStart, c.file.Close())
}

package replay

import (
	"errors"
	"os"

	"clusternode/internal/admin/dumpconv"
	"clusternode/rdb"
)

// copier writes some keys of an RDB file to a temporary one.
type copier struct {
	behindWriter
	keys *dumpconv.KeyCopier
}

func newCopier(dir string) (*copier, error) {
	file, err := os.CreateTemp(dir, "keys-")
	c := &copier{behindWriter: behindWriter{file: file, buf: dumpconv.Signature(rdb.Version)}}
	c.keys = dumpconv.NewKeyCopier(&c.behindWriter)
	return c, err
}

// finish completes the file, with the RDB version of its source and no checksum.
func (c *copier) finish(version int) error {
	c.buf = append(c.buf, dumpconv.EndOfFile, 0, 0, 0, 0, 0, 0, 0, 0)
	errEnd := c.flush()
	_, errStart := c.file.WriteAt(dumpconv.Signature(version), 0)
	return errors.Join(errEnd, errStart, c.file.Close())
}

package replay

import (
	"errors"

	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/scratch"
	"clusternode/rdb"
)

// copier writes some keys of an RDB file to a temporary one.
type copier struct {
	behindWriter
	keys *dumpconv.KeyCopier
}

func newCopier(dir *scratch.FS) *copier {
	c := &copier{behindWriter: behindWriter{file: dir.CreateTemp("keys-"), buf: dumpconv.Signature(rdb.Version)}}
	c.keys = dumpconv.NewKeyCopier(&c.behindWriter)
	return c
}

// finish completes the file, with the RDB version of its source and no checksum.
func (c *copier) finish(version int) error {
	c.buf = append(c.buf, dumpconv.EndOfFile, 0, 0, 0, 0, 0, 0, 0, 0)
	errEnd := c.flush()
	_, errStart := c.file.WriteAt(dumpconv.Signature(version), 0)
	return errors.Join(errEnd, errStart)
}

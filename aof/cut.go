package aof

import (
	"fmt"
	"io"

	"clusternode/internal/vfs"
)

// keepTail copies what follows the first size bytes of a file to FILE.cut-OFFSET-CHECKSUM, before it is truncated.
// With the checksum in the name, a retry replaces its own copy, but never that of another crash.
func (l *Log) keepTail(file File, size int64) error {
	path := l.Path(file)
	end, err := l.fs.Size(path)
	if err != nil || end <= size {
		return err
	}
	f, err := l.fs.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	sum, err := checksum(f, size, end)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%s.cut-%d-%08x", path, size, sum)
	return vfs.ReplaceBy(l.fs, l.dir, l.path(tempPrefix+l.name+".cut"), name, func(w io.Writer) error {
		_, err := io.Copy(w, io.NewSectionReader(f, size, end-size))
		return err
	})
}

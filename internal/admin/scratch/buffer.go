package scratch

import (
	"bytes"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"clusternode/internal/storage/spill"
)

const bufferStep = 1 << 20

// Buffer receives a snapshot into TMPDIR before it calls upload, so that the node does not wait for the store.
// Whatever TMPDIR cannot take is streamed. A node may share the machine, so the buffer takes no memory and leaves half
// of the free space.
func Buffer(snapshot io.Reader, upload func(io.Reader) error) error {
	if spill.InMemory(os.TempDir()) {
		return upload(snapshot)
	}
	file, err := spill.Create(os.TempDir())
	if err != nil {
		return upload(snapshot)
	}
	defer file.Close()
	reserve := freeBlocks(file) / 2
	buffered, err := readAhead(snapshot, file, func() bool { return freeBlocks(file) > reserve })
	if err != nil {
		return err
	}
	return upload(buffered)
}

// freeBlocks returns 0 if the file system does not report its free space.
func freeBlocks(file *os.File) uint64 {
	var stat unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &stat) != nil {
		return 0
	}
	return uint64(stat.Bavail)
}

// readAhead copies from to file while there is room, and returns a reader of the entire content.
func readAhead(from io.Reader, file *os.File, hasRoom func() bool) (io.Reader, error) {
	var (
		size      int64
		unwritten bytes.Buffer
	)
	for hasRoom() {
		if _, err := unwritten.ReadFrom(io.LimitReader(from, bufferStep)); err != nil {
			return nil, err
		}
		n, err := unwritten.WriteTo(file)
		size += n
		if err != nil || n < bufferStep {
			break
		}
	}
	return io.MultiReader(io.NewSectionReader(file, 0, size), &unwritten, from), nil
}

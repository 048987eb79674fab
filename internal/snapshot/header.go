package snapshot

import (
	"bytes"
	"io"

	"clusternode/rdb"
	"clusternode/replication"
)

// headerSize is more than the auxiliary fields up to repl-offset take.
const headerSize = 4 << 10

// FileEnd is the replication ID and offset at which the data of a file ends. The ID is "" if they are unknown.
type FileEnd struct {
	ID     string
	Offset int64
}

// ReadHeader reads the beginning of an RDB file or of the base of an AOF. differs is LoadResult.Differs. It verifies
// no checksum, and leaves errors to the load.
func ReadHeader(f io.ReaderAt) (end FileEnd, differs bool) {
	head := make([]byte, headerSize)
	n, _ := f.ReadAt(head, 0)
	if CommandsDiffer(head[:n]) {
		return FileEnd{}, true
	}
	aux := auxFields(head[:n])
	end = FileEnd{aux["repl-id"], wholeNumber(aux["repl-offset"])}
	_, differs = aux[differsAux]
	if differs || !replication.ValidID(end.ID) || end.Offset < 0 {
		return FileEnd{}, differs
	}
	return end, false
}

// UsedMemoryOf returns the used-mem field in the first bytes of an RDB, or 0.
func UsedMemoryOf(head []byte) int64 { return max(wholeNumber(auxFields(head)["used-mem"]), 0) }

func auxFields(head []byte) map[string]string {
	aux := map[string]string{}
	r := rdb.NewFileReader(bytes.NewReader(head))
	r.SetSize(int64(len(head)))
	for it, err := r.Next(); err == nil && it.Kind == rdb.ItemAux; it, err = r.Next() {
		aux[string(it.Name)] = string(it.Text)
	}
	return aux
}

// SetEnd says where the files of the load at the start end.
func (l *Loading) SetEnd(end FileEnd) { l.end.Store(&end) }

// SlowLoadEnd returns what SetEnd has said about the current load. It returns the zero value for a small load, which
// ends sooner than a failover would.
func (s *Service) SlowLoadEnd() FileEnd {
	l := s.loads.now.Load()
	if l == nil || s.isSmall(l) || l.end.Load() == nil {
		return FileEnd{}
	}
	return *l.end.Load()
}

package retained

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"

	"clusternode/aof"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/vfs"
	"clusternode/rdb"
	"clusternode/replication"
)

const (
	placeAnnotation = "#REPL:"
	// placeWindow is the end of a file that is searched for an annotation. An AOF has one about every MiB.
	placeWindow = 16 << 20
	// headerSize is more than the auxiliary fields of an RDB file take.
	headerSize = 4 << 10
	// placeTries allows for an annotation that is damaged, or is part of a value.
	placeTries = 8
)

// EndAt is the position of data that ends at an offset of a replication stream. It is zero for an empty ID and offset.
func EndAt(replID string, offset int64) lineage.Position {
	return lineage.Position{ID: lineage.HashID(replID), Offset: offset}
}

// end returns the replication ID of the files, and an offset that their data does not exceed. It is zero if they do not
// say. The files may be damaged.
func (f files) end() lineage.Position {
	var later int64 // the size of the files after this one
	for _, name := range slices.Backward(f.names) {
		size, err := vfs.OS.Size(f.path(name))
		if err != nil {
			break
		}
		p := endOfFile(f.path(name), size, name == f.snapshot)
		if p.ID != "" {
			return EndAt(p.ID, p.Offset+later)
		}
		if later += size; later > placeWindow {
			break
		}
	}
	return lineage.Position{}
}

func endOfFile(path string, size int64, isSnapshot bool) aof.Place {
	file, err := os.Open(path)
	if err != nil {
		return aof.Place{}
	}
	defer file.Close()
	if isSnapshot {
		return endOfSnapshot(file)
	}
	tail := make([]byte, min(size, placeWindow))
	if _, err := file.ReadAt(tail, size-int64(len(tail))); err != nil {
		return aof.Place{}
	}
	for at, tries := len(tail), 0; tries < placeTries; tries++ {
		if at = bytes.LastIndex(tail[:at], []byte(placeAnnotation)); at < 0 {
			break
		}
		if p := lastPlace(tail[at:]); replication.ValidID(p.ID) {
			return p
		}
		tail[at+1] = '-' // the reader skips an unknown annotation
	}
	return aof.Place{}
}

func endOfSnapshot(file io.Reader) aof.Place {
	aux := map[string]string{}
	r := rdb.NewFileReader(io.LimitReader(file, headerSize))
	r.SetSize(headerSize)
	for item, err := r.Next(); err == nil && item.Kind == rdb.ItemAux; item, err = r.Next() {
		aux[string(item.Name)] = string(item.Text)
	}
	offset, err := strconv.ParseUint(aux["repl-offset"], 10, 62)
	if _, differs := aux["clusternode-differs"]; differs || err != nil { // the data is not the result of the stream
		return aof.Place{}
	}
	return aof.Place{ID: aux["repl-id"], Offset: int64(offset)}
}

// lastPlace returns the place at the end of commands that begin with a place. If one is damaged, all bytes count.
func lastPlace(commands []byte) aof.Place {
	size := int64(len(commands))
	r := aof.NewReader(bytes.NewReader(commands), 0, aof.Tail{Synced: size, End: size})
	var batch []byte
	var err error
	for err == nil {
		batch, err = r.Next(batch[:0])
	}
	p := r.Place()
	if damage, ok := errors.AsType[*aof.Damage](err); err != io.EOF && !(ok && damage.Truncated) {
		p.Offset += size
	}
	return p
}

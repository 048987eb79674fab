package retained

import (
	"bytes"
	"io"
	"os"
	"slices"
	"strconv"

	"clusternode/aof"
	"clusternode/internal/datasafety/lineage"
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
	// sectorSize is the least that a disk loses if it returns zeros.
	sectorSize = 512
	idLen      = 40
)

// EndAt is the position of data that ends at an offset of a replication stream. It is zero for an empty ID and offset.
func EndAt(replID string, offset int64) lineage.Position {
	return lineage.Position{ID: lineage.HashID(replID), Offset: offset}
}

// end returns the replication ID of the files, and an offset that their data does not exceed. It is zero if they do not
// say. The files may be damaged.
func (f files) end() lineage.Position {
	var later []byte // the files after this one
	for _, name := range slices.Backward(f.names) {
		p, rest, err := endOfFile(f.path(name), name == f.snapshot)
		if err != nil {
			break
		}
		if rest = append(rest, later...); p.ID != "" {
			if mayChangeID(rest, p.ID) {
				break
			}
			return EndAt(p.ID, p.Offset+int64(len(later)))
		}
		if later = rest; len(later) >= placeWindow {
			break
		}
	}
	return lineage.Position{}
}

// endOfFile also returns the bytes from the last valid annotation on, or all that it has searched if there is none.
func endOfFile(path string, isSnapshot bool) (_ aof.Place, rest []byte, err error) {
	file, err := os.Open(path)
	if err != nil {
		return aof.Place{}, nil, err
	}
	defer file.Close()
	if isSnapshot {
		return endOfSnapshot(file), nil, nil
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return aof.Place{}, nil, err
	}
	tail := make([]byte, min(size, placeWindow))
	if _, err := file.ReadAt(tail, size-int64(len(tail))); err != nil {
		return aof.Place{}, nil, err
	}
	for at, tries := len(tail), 0; tries < placeTries; tries++ {
		if at = bytes.LastIndex(tail[:at], []byte(placeAnnotation)); at < 0 {
			break
		}
		if p := lastPlace(tail[at:]); replication.ValidID(p.ID) {
			return p, tail[at:], nil
		}
		copy(tail[at+len(placeAnnotation):], ":") // the reader skips an annotation without an ID
	}
	return aof.Place{}, tail, nil
}

// mayChangeID reports whether the end of an AOF may have a damaged annotation with another replication ID than id, and
// commands after it. A verdict on id would say nothing about those.
func mayChangeID(rest []byte, id string) bool {
	lastCommand := max(bytes.LastIndexByte(rest, '*'), 0)
	for line := range bytes.Lines(rest[:lastCommand]) {
		colon := bytes.LastIndexByte(line, ':')
		hasID := colon >= idLen && replication.ValidID(string(line[colon-idLen:colon]))
		if !hasID && !bytes.Contains(line, []byte(placeAnnotation)) {
			continue
		}
		same := false
		for part := range slices.Chunk([]byte(id), idLen/4) { // the damage may be in the ID
			same = same || bytes.Contains(line, part)
		}
		if !same {
			return true
		}
	}
	return bytes.Contains(rest, make([]byte, sectorSize))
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

// lastPlace returns the place at the end of commands that begin with a place. All bytes after the last valid command
// count, because a damaged length looks like a torn last command.
func lastPlace(commands []byte) aof.Place {
	size := int64(len(commands))
	r := aof.NewReader(bytes.NewReader(commands), 0, aof.Tail{Synced: size, End: size})
	var batch []byte
	var err error
	for err == nil {
		batch, err = r.Next(batch[:0])
	}
	p := r.Place()
	p.Offset += size - r.Good()
	return p
}

package lostwrites

import (
	"encoding/binary"
	"math"
	"os"
	"sync"

	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// A primary sends a write to its replicas and to its AOF at the same time, and replies after both. So a killed process
// often leaves a replica ahead by writes that it has not acknowledged, which is no loss. The mark tells the two cases
// apart: it has the highest offset that a reply may have covered. It is never synced, and so counts only until the
// kernel restarts.
//
//	offset 8 | boot ID of the kernel

const (
	unknownOffset = math.MaxInt64
	maxMarkBytes  = 128
)

// bootID is empty on systems other than Linux. Containers share that of their host.
var bootID = sync.OnceValue(func() []byte {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return id
})

// mark is replicas-PORT.offset. It bypasses vfs.FS, which has no writes in place.
type mark struct {
	mu     sync.Mutex
	file   *os.File // nil while there is no record
	offset int64
	buf    [8]byte
}

// readMark returns the offset in a mark, or unknownOffset.
func readMark(path string) int64 {
	b, err := vfs.ReadFile(vfs.OS, path, maxMarkBytes)
	if err != nil || len(b) <= 8 || string(b[8:]) != string(bootID()) {
		return unknownOffset
	}
	return int64(binary.BigEndian.Uint64(b))
}

// open begins to keep the mark. Without one, a restart only assumes less.
func (m *mark) open(path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.file != nil {
		return
	}
	activity.File(func() {
		file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, filemode.File)
		if err != nil {
			return
		}
		m.file = file
		_, err = file.Write(append(binary.BigEndian.AppendUint64(nil, uint64(m.offset)), bootID()...))
		m.check(err)
	})
}

// check withdraws a mark that could not be written.
func (m *mark) check(err error) {
	if err != nil {
		_ = os.Remove(m.file.Name()) // on a disk that refuses this too, the AOF is failing
		m.file.Close()
		m.file = nil
	}
}

func (m *mark) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.file != nil {
		m.file.Close()
		m.file = nil
	}
}

// Logged is called before replies up to offset are released because the AOF has their writes. The offset is
// math.MaxInt64 while replies do not wait for the AOF.
func (g *Guard) Logged(offset int64) {
	m := &g.mark
	m.mu.Lock()
	defer m.mu.Unlock()
	changed := offset != m.offset
	m.offset = offset
	if changed && m.file != nil {
		binary.BigEndian.PutUint64(m.buf[:], uint64(offset))
		activity.File(func() {
			_, err := m.file.WriteAt(m.buf[:], 0)
			m.check(err)
		})
	}
}

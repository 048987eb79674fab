package replica

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/appendonly"
	"clusternode/internal/snapshot"
	"clusternode/object"
	"clusternode/rdb"
)

var otherID = strings.Repeat("5", 40)

// syncedMember returns a synchronous replica that has one key at offset 100, and is about to reconnect.
func syncedMember(t *testing.T, changes ...func(*Options)) *node {
	n, nc := synced(t, "disabled", changes...)
	n.inSync.Store(true)
	nc.Close()
	return n
}

// offer answers the next PSYNC, which must still ask for the old position, with a snapshot at offset 500.
func (n *node) offer(file []byte) {
	nc, psync := n.accept()
	require.Equal(n.t, primaryID+" 101", psync)
	n.t.Cleanup(func() { nc.Close() })
	io.WriteString(nc, fullResync(otherID, 500, file))
}

func (n *node) requireDump(want []byte) {
	kept, err := os.ReadFile(filepath.Join(n.dir, "dump.rdb"))
	require.NoError(n.t, err)
	require.Equal(n.t, want, kept)
}

func TestSynchronousReplicaChecksValuesBeforeItDropsItsData(t *testing.T) {
	n := syncedMember(t)
	// A set whose listpack is garbage, in a file that has no checksum.
	invalid := binary.BigEndian.AppendUint64([]byte("REDIS0011\xfe\x00\x14\x01k\x07garbage\xff"), 0)
	n.offer(invalid)
	n.requireDump(dump(t, "a"))
	n.offer(dump(t, "b", "c"))
	n.await(position{2, otherID, 500})
	n.requireDump(dump(t, "b", "c"))
}

func TestSynchronousReplicaLoadsBesideItsDataWithoutADisk(t *testing.T) {
	for _, failing := range []string{"write", "fsync"} {
		t.Run(failing, func(t *testing.T) {
			n := syncedMember(t)
			n.fs.Writes.Fails.Store(failing == "write")
			n.fs.Syncs.Fails.Store(failing == "fsync")
			n.offer(dump(t, "b", "c"))
			n.offer(dump(t, "b", "c"))
			n.await(position{2, otherID, 500})
			n.requireDump(dump(t, "a"))
		})
	}
}

func TestSynchronousReplicaWaitsForRoom(t *testing.T) {
	n := syncedMember(t)
	n.fs.Writes.Fails.Store(true)
	huge := dumpWith(t, []rdb.Aux{{Name: "used-mem", Value: "1152921504606846976"}}, "b", "c")
	n.offer(huge)
	n.offer(huge)
	nc, _ := n.accept()
	health := n.link.Health()
	require.True(t, health.NoRoom)
	require.Contains(t, health.Failure, "Input/output error")
	require.Equal(t, position{1, primaryID, 100}, n.position())
	names, err := n.fs.List(n.dir)
	require.NoError(t, err)
	require.Equal(t, []string{"dump.rdb"}, names)

	n.fs.Writes.Fails.Store(false)
	io.WriteString(nc, fullResync(otherID, 500, huge))
	n.await(position{2, otherID, 500})
	require.False(t, n.link.Health().NoRoom)
}

func TestMemoryGuardStopsALoadThatOutgrowsItsEstimate(t *testing.T) {
	var loaded bytes.Buffer
	g := &memoryGuard{r: bytes.NewReader(make([]byte, 5*guardEvery))}
	g.spare = func() int64 { return int64(2*guardEvery - 1 - loaded.Len()) }
	_, err := io.Copy(&loaded, g)
	require.ErrorIs(t, err, errNoMemory)
	require.True(t, g.tripped)
	require.Less(t, loaded.Len(), 4*guardEvery)
}

func TestSynchronousReplicaRefusesDataThatCannotFit(t *testing.T) {
	n := syncedMember(t)
	n.lacksMemory.Store(true)
	// As from a primary with value-compression, both used-mem and the file are far smaller than the data.
	var large bytes.Buffer
	w := rdb.NewFileWriter(&large, rdb.FileOptions{Compress: true})
	require.NoError(t, w.Header([]rdb.Aux{{Name: "used-mem", Value: "1000"}}))
	require.NoError(t, w.SelectDB(0, 1, 0))
	value := rdb.Value{Type: object.TypeString, Bytes: make([]byte, n.link.memoryForData()+1<<20)}
	require.NoError(t, w.Key(rdb.Entry{Key: []byte("b"), Idle: -1, Freq: -1, Value: value}))
	require.NoError(t, w.Close())
	n.offer(large.Bytes())
	nc, _ := n.accept()
	health := n.link.Health()
	require.True(t, health.NoRoom)
	require.True(t, health.NoMemory)
	require.Equal(t, position{1, primaryID, 100}, n.position())
	n.requireDump(dump(t, "a"))

	// This fits into the memory of the old data. The primary's used_memory may be mostly buffers.
	small := dumpWith(t, []rdb.Aux{{Name: "used-mem", Value: "1152921504606846976"}}, "b", "c")
	io.WriteString(nc, fullResync(otherID, 500, small))
	n.await(position{2, otherID, 500})
}

func TestCompressingReplicaJudgesByItsPrimarysMemory(t *testing.T) {
	n := syncedMember(t)
	n.lacksMemory.Store(true)
	n.ks.Compression().SetAlways(true)
	const tooMuch = 1 << 40
	require.NoError(t, n.link.requireMemory(snapshot.Checked{PlainBytes: tooMuch}, 1000))
	require.NoError(t, n.link.requireMemory(snapshot.Checked{PlainBytes: 1000}, tooMuch))
	require.Error(t, n.link.requireMemory(snapshot.Checked{PlainBytes: tooMuch}, tooMuch))
}

func TestSynchronousReplicaKeepsItsDataDuringAShutdown(t *testing.T) {
	n := syncedMember(t)
	n.shuttingDown.Store(true)
	n.offer(dump(t, "b", "c"))
	nc, _ := n.accept()
	require.Equal(t, position{1, primaryID, 100}, n.position())
	n.requireDump(dump(t, "a"))

	n.shuttingDown.Store(false) // SHUTDOWN ABORT
	io.WriteString(nc, fullResync(otherID, 500, dump(t, "b", "c")))
	n.await(position{2, otherID, 500})
}

func TestBusyAOFIsNoLackOfRoom(t *testing.T) {
	n := syncedMember(t, func(o *Options) {
		o.AOF = new(appendonly.AOF) // it never gets a writer
		o.AOF.Init(appendonly.Options{Config: config.New()})
	})
	nc, _ := n.accept()
	require.NoError(t, n.link.cfg.Set([]config.Pair{{Name: "appendonly", Value: "yes"}}, true))
	huge := dumpWith(t, []rdb.Aux{{Name: "used-mem", Value: "1152921504606846976"}}, "b", "c")
	io.WriteString(nc, fullResync(otherID, 500, huge))
	n.accept()
	health := n.link.Health()
	require.False(t, health.NoRoom)
	require.Contains(t, health.Failure, "cannot begin a new base now")
}

func TestMemoryGuardAllowsForCompressedInput(t *testing.T) {
	const memory, expansion = 10 << 20, 80
	var loaded bytes.Buffer
	g := &memoryGuard{r: bytes.NewReader(make([]byte, guardEvery))}
	g.spare = func() int64 { return int64(memory - expansion*loaded.Len()) }
	_, err := io.Copy(&loaded, g)
	require.ErrorIs(t, err, errNoMemory)
	require.Less(t, expansion*loaded.Len(), memory+3<<20)
}

package replica

import (
	"bytes"
	"io"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/object"
	"clusternode/rdb"
)

// As with a primary that compresses its values, used-mem says that the data fits beside the old data, and it does not.
func TestReplicaKeepsReportingThatALoadOutgrewItsMemory(t *testing.T) {
	var file bytes.Buffer
	w := rdb.NewFileWriter(&file, rdb.FileOptions{})
	require.NoError(t, w.Header([]rdb.Aux{{Name: "used-mem", Value: "1000"}}))
	require.NoError(t, w.SelectDB(0, 1, 0))
	value := rdb.Value{Type: object.TypeString, Bytes: make([]byte, 3*guardEvery)}
	require.NoError(t, w.Key(rdb.Entry{Key: []byte("b"), Idle: -1, Freq: -1, Value: value}))
	require.NoError(t, w.Close())
	snapshot := fullResync(otherID, 500, file.Bytes())

	n := syncedMember(t)
	n.fs.Writes.Fails.Store(true)
	nc, _ := n.accept()
	var freed atomic.Int64
	n.link.spareMemory = func() int64 { return guardEvery/2 + freed.Load() - n.link.sync.read.Load() }
	for attempt := range 5 {
		io.WriteString(nc, snapshot)
		nc, _ = n.accept()
		require.Equal(t, attempt > 0, n.link.Health().NoRoom, "after attempt %d", attempt)
		require.Equal(t, position{1, primaryID, 100}, n.position())
	}

	freed.Store(1 << 30)
	defer nc.Close()
	io.WriteString(nc, snapshot)
	n.await(position{1, otherID, 500})
}

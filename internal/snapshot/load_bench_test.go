package snapshot_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/snapshottest"
	"clusternode/keyspace"
	"clusternode/rdb"
)

// BenchmarkLoad loads small keys from memory; one operation is a key.
func BenchmarkLoad(b *testing.B) {
	n := snapshottest.New(b)
	var file bytes.Buffer
	w := rdb.NewFileWriter(&file, rdb.FileOptions{Compress: true, Checksum: true})
	require.NoError(b, w.Header(nil))
	require.NoError(b, w.SelectDB(0, b.N, 0))
	value := make([]byte, 64)
	r := rand.NewChaCha8([32]byte{1})
	for i := range b.N {
		_, _ = r.Read(value)
		require.NoError(b, w.Key(rdb.Entry{Key: fmt.Appendf(nil, "key:%012d", i), Value: rdb.Value{Type: keyspace.TypeString, Bytes: value}, Idle: -1, Freq: -1}))
	}
	require.NoError(b, w.Close())
	b.ReportAllocs()
	b.ResetTimer()
	st, _, err := n.Snapshots.Load(bytes.NewReader(file.Bytes()), int64(file.Len()), snapshot.LoadOptions{})
	require.NoError(b, err)
	b.StopTimer()
	st.Discard()
}

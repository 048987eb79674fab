package families

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/rdb"
)

func BenchmarkLoadFile(b *testing.B) {
	const keys = 1_000_000
	var file bytes.Buffer
	w := rdb.NewFileWriter(&file, rdb.FileOptions{Compress: true, Checksum: true})
	require.NoError(b, w.Header(nil))
	require.NoError(b, w.SelectDB(0, keys, 0))
	value := bytes.Repeat([]byte{'x'}, 64)
	for i := range keys {
		copy(value, fmt.Sprintf("%x", uint64(i)*0x9E3779B97F4A7C15))
		require.NoError(b, w.Key(rdb.Entry{Key: fmt.Appendf(nil, "key:%012d", i), Value: rdb.Value{Bytes: value}, Idle: -1, Freq: -1}))
	}
	require.NoError(b, w.Close())
	n := commandtest.NewNode(b)
	b.SetBytes(int64(file.Len()))
	b.ReportAllocs()
	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			r := rdb.NewFileReader(bytes.NewReader(file.Bytes()))
			for {
				it, err := r.Next()
				if err == io.EOF {
					break
				}
				if it.Kind == rdb.ItemKey {
					_, err = r.Value(nil, core.RDBLimits(n.Ctx.Env))
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		}
	})
	b.Run("stage", func(b *testing.B) {
		for b.Loop() {
			st, err := commandtest.StageFile(rdb.NewFileReader(bytes.NewReader(file.Bytes())), n.KS, core.RDBLimits(n.Ctx.Env))
			require.NoError(b, err)
			b.StopTimer()
			st.Discard()
			b.StartTimer()
		}
	})
}

package indexer

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
)

func TestFilesTakeOnlySpareSpace(t *testing.T) {
	dir, cfg := t.TempDir(), config.New()
	_, err := cfg.Load([]string{"--dir", dir}, nil)
	require.NoError(t, err)
	spare := int64(10)
	files := &Files{
		FS: vfs.NewDisk(dir), Config: cfg, Log: redislog.New(redislog.Options{Out: io.Discard}),
		Spare: func() int64 { return spare },
	}
	f := newFixture(t, 0)
	f.options.Files = files
	f.define("i", "PREFIX 1 k SCHEMA n NUMERIC v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2")
	f.write("k1", "1")
	f.read(Scope{})
	require.ErrorIs(t, f.updateFiles(true), errNoSpare)
	require.Empty(t, files.list())

	spare = 1 << 20
	for range 2 { // a deleted file is written again, although the index has not changed
		require.NoError(t, f.updateFiles(true))
		require.Len(t, files.list(), 1)
		require.Positive(t, files.cache().Delete())
	}
}

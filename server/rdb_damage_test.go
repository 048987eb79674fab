package server

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/filecheck"
)

// After the flip, the value has the length 0, and its bytes read as the end of an RDB without a checksum.
func TestFlippedLengthDoesNotEndTheRDB(t *testing.T) {
	t.Parallel()
	n := &restartable{args: []string{"--dir", t.TempDir()}}
	n.start(t)
	bitmap := "\xff" + strings.Repeat("\x00", 15)
	n.do("SET", "bitmap", bitmap)
	n.do("SAVE")
	n.s.Close()
	path := filepath.Join(n.dir(), "dump.rdb")
	file, err := os.ReadFile(path)
	require.NoError(t, err)
	file[bytes.Index(file, []byte(bitmap))-1] ^= 0x10
	require.NoError(t, os.WriteFile(path, file, 0o644))

	require.False(t, filecheck.RDB(path, bytes.NewReader(file), func(string) {}).Valid)
	refused := startNode(t, false, n.args...)
	select {
	case <-refused.s.Loaded():
		t.Fatal("the node has loaded the file")
	case <-refused.s.Done():
		require.ErrorContains(t, refused.s.Err(), "Fatal error loading the DB")
	}
}

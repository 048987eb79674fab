//go:build integration

package replay

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/vfs"
)

// slowContext delays its user by more than a cycle of active expiration, as a busy machine would.
type slowContext struct{ context.Context }

func (c slowContext) Done() <-chan struct{} {
	time.Sleep(250 * time.Millisecond)
	return c.Context.Done()
}

// A restore counts expired keys, so none may vanish between the load and the save.
func TestConvertKeepsExpiredKeys(t *testing.T) {
	file := aof.File{Name: "appendonly.aof.1.incr.aof", Seq: 1, Kind: aof.KindIncr}
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, file.Name), stream("SET expired v PXAT 5"), 0o600))
	work, err := scratch.New()
	require.NoError(t, err)
	defer work.Close()
	name, _, err := Loader{}.Convert(slowContext{t.Context()}, dir, &aof.Manifest{Incrs: []aof.File{file}}, work)
	require.NoError(t, err)
	content, err := vfs.ReadFile(work, name, 1<<20)
	require.NoError(t, err)
	require.Contains(t, string(content), "expired")
}

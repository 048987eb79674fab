package appendonly

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
	"clusternode/replication"
)

type testArchive struct{}

func (*testArchive) ScanAOF(Command) bool { return true }
func (*testArchive) LoadedAOF(t *Tail)    { t.Close() }
func (*testArchive) AwaitUpload(int64)    {}

// The files have rewrites, restarts and new replication IDs, each with a SELECT that is not in the stream.
func TestTailIsTheReplicationStream(t *testing.T) {
	testrun.Tier2(t)
	random := rand.New(rand.NewPCG(1, 2))
	tail, at := new(Tail), aof.Place{Offset: 1000}
	var want []Command
	for range 3 {
		var file []byte
		add := func(command []byte) {
			want, file = append(want, Command{at.ID, at.Offset, command}), append(file, command...)
			at.Offset += int64(len(command))
		}
		for i := range 100 {
			switch choice := random.IntN(4); {
			case i == 0 || choice == 0:
				at.ID = fmt.Sprintf("%040d", random.IntN(2))
				file = fmt.Appendf(replication.AppendSelect(file, 0), "#REPL:%s:%d\r\n", at.ID, at.Offset)
			case choice == 1:
				add(replication.AppendSelect(nil, i))
			default:
				add([]byte("*1\r\n$5\r\nMULTI\r\n"))
				add([]byte("*2\r\n$3\r\nDEL\r\n$30000\r\n" + strings.Repeat("k", 30000) + "\r\n"))
				add([]byte("*1\r\n$4\r\nEXEC\r\n"))
			}
		}
		path, size := filepath.Join(t.TempDir(), "incr.aof"), int64(len(file))
		require.NoError(t, os.WriteFile(path, file, 0o600))
		r := aof.NewReader(strings.NewReader(string(file)), 0, aof.Tail{End: size, Synced: size})
		tail.watch(r, new(testArchive))
		var err error
		for err == nil {
			_, err = r.Next(nil)
		}
		require.ErrorIs(t, err, io.EOF)
		tail.files, tail.end = append(tail.files, tailFile{path: path, end: size}), r.Place().Offset
	}
	require.Greater(t, len(tail.bookmarks), 3)
	require.NoError(t, tail.open(vfs.OS))
	defer tail.Close()
	for first := 0; first < len(want); first += 37 {
		rest := want[first:]
		for c, err := range tail.From(rest[0].Offset) {
			require.NoError(t, err)
			require.Equal(t, rest[0], c)
			rest = rest[1:]
		}
		require.Empty(t, rest)
	}
}

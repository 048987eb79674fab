//go:build oracle

package scenarios

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// damagedTurns is how many transactions the file holds that is to be damaged.
const damagedTurns = 40

// span is the bytes of one transaction in a file.
type span struct{ from, to int64 }

// loggedTurns leaves a folder whose last part has transactions of two writes each, and says where in it they are. Its base has
// other keys.
func loggedTurns(t *testing.T, bin testserver.Binary) (dir string, spans []span) {
	t.Helper()
	n := startLogged(t, bin, "")
	fill(t, n, mixed{keys: 300})
	n.rewrites()
	c := n.conn()
	for i := range damagedTurns {
		for _, cmd := range [][]string{{"MULTI"}, {"RPUSH", "turns", strconv.Itoa(i + 1)}, {"SET", "last", strconv.Itoa(i + 1)}, {"EXEC"}} {
			require.NoError(t, good(c.Do(cmd...)))
		}
	}
	require.NoError(t, n.Stop(patience))
	data, err := os.ReadFile(lastPart(t, n.Dir))
	require.NoError(t, err)
	for _, at := range regexp.MustCompile(`(?is)\*1\r\n\$5\r\nmulti\r\n.*?\r\nexec\r\n`).FindAllIndex(data, -1) {
		spans = append(spans, span{int64(at[0]), int64(at[1])})
	}
	require.Len(t, spans, damagedTurns)
	return copyOf(t, n.Dir), spans
}

// turns is how many transactions a node has, each of them whole.
func turns(t *testing.T, n *node) int {
	t.Helper()
	r := reader{t, n.conn()}
	last, err := r.lastOfList("turns", 0)
	require.NoError(t, err)
	set, err := r.number("last")
	require.NoError(t, err)
	require.Equal(t, set, last, "half of a transaction")
	require.Equal(t, "1", r.do("EXISTS", "key:0").Str, "the base")
	return int(last)
}

// TestAOFCutOff cuts the end of the file off anywhere, as a crash does. What is whole is served, with a warning, and the server
// goes on behind it; with `aof-load-truncated no` it does not start, and says which file it is.
func TestAOFCutOff(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		dir, spans := loggedTurns(t, bin)
		rng := rand.New(rand.NewPCG(uint64(envNumber(t, "SEED", 72)), 5))
		for range 12 {
			whole := rng.IntN(damagedTurns)
			cut := spans[whole].from + 1 + rng.Int64N(spans[whole].to-spans[whole].from-1)
			t.Run(fmt.Sprintf("after %d bytes", cut), func(t *testing.T) {
				t.Parallel()
				dir := copyOf(t, dir)
				path := lastPart(t, dir)
				require.NoError(t, os.Truncate(path, cut))
				before := files(t, dir)
				require.Contains(t, refuses(t, bin, dir, "--aof-load-truncated", "no"), filepath.Base(path))
				require.Empty(t, changed(before, files(t, dir)))

				n := startLogged(t, bin, dir)
				require.Contains(t, n.Log(), filepath.Base(path))
				require.Regexp(t, "(?i)truncat", n.Log())
				require.Equal(t, whole, turns(t, n))
				if bin.Name != ours {
					return // real servers leave the MULTI of the cut transaction in the file: the next start drops all that follows it
				}
				n.do("RPUSH", "turns", strconv.Itoa(whole+1))
				n.do("SET", "last", strconv.Itoa(whole+1))
				n.killed()
				require.Equal(t, whole+1, turns(t, n))
			})
		}
	})
}

// damages of the append only file that are no cut: the server must not start, and must say where it is.
var damages = []struct {
	name string
	do   func(t *testing.T, dir string, spans []span) (damaged string)
	// turn is the transaction at whose start the damage is, where it is at one.
	turn int
	// cuts says that real servers change the file before they refuse it.
	cuts bool
}{
	{name: "garbage in the middle", do: func(t *testing.T, dir string, spans []span) string {
		return patch(t, lastPart(t, dir), spans[10].from, []byte("garbage"))
	}, turn: 10},
	{name: "no number where a length is", do: func(t *testing.T, dir string, spans []span) string {
		return patch(t, lastPart(t, dir), spans[20].from+1, []byte("x"))
	}},
	{name: "an unknown command", do: func(t *testing.T, dir string, spans []span) string {
		path := lastPart(t, dir)
		data, err := os.ReadFile(path)
		require.NoError(t, err)
		return patch(t, path, spans[5].from+int64(bytes.Index(data[spans[5].from:], []byte("RPUSH"))), []byte("RPASH"))
	}},
	{name: "a base that is cut off", do: func(t *testing.T, dir string, _ []span) string {
		path := basePart(t, dir)
		st, err := os.Stat(path)
		require.NoError(t, err)
		require.NoError(t, os.Truncate(path, st.Size()/2))
		return path
	}},
	{name: "a base that is no RDB", do: func(t *testing.T, dir string, _ []span) string {
		path := basePart(t, dir)
		require.NoError(t, os.WriteFile(path, []byte("this is no dump of anything"), 0o644))
		return path
	}},
	{name: "a byte of the base", do: func(t *testing.T, dir string, _ []span) string {
		path := basePart(t, dir)
		data, err := os.ReadFile(path)
		require.NoError(t, err)
		return patch(t, path, int64(len(data)/2), []byte{data[len(data)/2] ^ 1})
	}},
	{name: "an earlier part that is cut off", do: func(t *testing.T, dir string, spans []span) string {
		path := lastPart(t, dir)
		all := parts(t, dir)
		next := part{"appendonly.aof.9.incr.aof", all[len(all)-1].seq + 1, "i"}
		require.NoError(t, os.WriteFile(aofPath(dir, next.name), nil, 0o644))
		writeManifest(t, dir, append(all, next)...)
		require.NoError(t, os.Truncate(path, spans[12].from+9))
		return path
	}, cuts: true},
}

// patch overwrites bytes of a file.
func patch(t *testing.T, path string, at int64, with []byte) string {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteAt(with, at)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	return path
}

// TestAOFDamaged: what is damaged elsewhere than at its end is not served in part. The server ends, names the file, and changes
// nothing.
func TestAOFDamaged(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		dir, spans := loggedTurns(t, bin)
		for _, d := range damages {
			t.Run(d.name, func(t *testing.T) {
				t.Parallel()
				dir := copyOf(t, dir)
				damaged := d.do(t, dir, spans)
				before := files(t, dir)
				log := refuses(t, bin, dir)
				if bin.Name != ours {
					require.True(t, d.cuts || len(changed(before, files(t, dir))) == 0)
					return
				}
				require.Empty(t, changed(before, files(t, dir)))
				require.Contains(t, log, filepath.Base(damaged))
				if d.turn > 0 {
					require.Regexp(t, fmt.Sprintf(`\b%d\b`, spans[d.turn].from), log, "the offset")
				}
			})
		}
	})
}

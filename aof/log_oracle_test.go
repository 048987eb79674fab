//go:build oracle

package aof

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// Real servers load files with our seals and go on with them, and so do we after that:
// nothing that they write is taken for a hole, however we ended before.
func TestLogAgainstOracles(t *testing.T) {
	for _, name := range []string{"redis", "redis8", "valkey"} {
		for _, killed := range []bool{false, true} {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			parent := t.TempDir()
			dir := filepath.Join(parent, "appendonlydir")
			l := open(t, dir)
			require.NoError(t, l.Continue(0))
			require.NoError(t, l.Append([]byte(cmd("SELECT", "0")+cmd("SET", "a", "1"))))
			require.NoError(t, l.Sync())
			require.NoError(t, l.Append([]byte(cmd("SET", "zeros", strings.Repeat("\x00", 5000)))))
			require.NoError(t, l.Flush())
			if !killed {
				require.NoError(t, l.End(Place{ID: strings.Repeat("0", 40)}))
			}

			s := testserver.Start(t, bin, testserver.Options{Dir: parent, Args: []string{"--appendonly", "yes"}})
			v, err := s.Do("STRLEN", "zeros")
			require.NoError(t, err)
			require.Equal(t, "5000", v.Str)
			_, err = s.Do("SET", "theirs", "2")
			require.NoError(t, err)
			require.NoError(t, s.Stop(time.Minute))

			l = open(t, dir)
			text, _ := contents(t, l)
			require.True(t, strings.HasSuffix(text, cmd("SET", "theirs", "2")), "%s: %.200q", name, text)
			last, err := os.Stat(l.Path(l.Files()[0]))
			require.NoError(t, err)
			require.NoError(t, l.Continue(last.Size()))
			require.NoError(t, l.Append([]byte(cmd("SET", "ours", "3"))))
			require.NoError(t, l.End(Place{}))
			v, err = testserver.Start(t, bin, testserver.Options{Dir: parent, Args: []string{"--appendonly", "yes"}}).Do("MGET", "a", "theirs", "ours")
			require.NoError(t, err)
			require.Equal(t, []string{"1", "2", "3"}, []string{v.Elems[0].Str, v.Elems[1].Str, v.Elems[2].Str})
		}
	}
}

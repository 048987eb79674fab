//go:build oracle

package families

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
)

// TestEffectsAgainstOracles compares the files with both servers, and with -update
// writes them.
func TestEffectsAgainstOracles(t *testing.T) {
	servers := commandtest.Oracles(t)
	files, err := filepath.Glob("../*/testdata/effects/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		by := map[string]*commandtest.Follower{}
		for mark, s := range servers {
			by[mark] = commandtest.Follow(t, s.Addr)
		}
		var text strings.Builder
		for _, s := range commandtest.ReadEvents(t, path) {
			text.WriteString(s.Head + "\n")
			switch {
			case s.Head == "reset":
				by["7"].Do("FLUSHALL")
				by["8"].Do("FLUSHALL")
				continue
			case s.Args == nil:
				continue
			}
			seven, eight := by["7"].Do(s.Args...), by["8"].Do(s.Args...)
			want := eight
			switch {
			case s.Mark == "7":
				want = seven
			case s.Mark == "-":
				want = s.Events
			case s.Mark == "" && !slices.Equal(seven, eight):
				t.Errorf("%s:%d %s\n7.0 %q\n8.0 %q", path, s.At, s.Head, seven, eight)
			}
			if !*commandtest.Update && !slices.Equal(want, s.Events) {
				t.Errorf("%s:%d %s\nfile   %q\noracle %q", path, s.At, s.Head, s.Events, want)
			}
			for _, e := range want {
				text.WriteString(e + "\n")
			}
		}
		by["7"].Close()
		by["8"].Close()
		if *commandtest.Update {
			require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o644))
		}
	}
}

// TestDirtyAgainstOracle compares by how much every command of the files grows the
// count of changes, by which `save` rules go.
func TestDirtyAgainstOracle(t *testing.T) {
	files, err := filepath.Glob("../*/testdata/effects/*.txt")
	require.NoError(t, err)
	conn, err := testserver.Dial(commandtest.Oracles(t)["8"].Addr)
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	changes := func() int64 {
		v, err := conn.Do("INFO", "persistence")
		require.NoError(t, err)
		_, rest, _ := strings.Cut(v.Str, "rdb_changes_since_last_save:")
		text, _, _ := strings.Cut(rest, "\r\n")
		n, err := strconv.ParseInt(text, 10, 64)
		require.NoError(t, err)
		return n
	}
	for _, path := range files {
		n := commandtest.NewNode(t)
		for _, cmd := range [][]string{{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}, {"FLUSHALL"}} {
			_, err := conn.Do(cmd...)
			require.NoError(t, err)
		}
		for _, s := range commandtest.ReadEvents(t, path) {
			if s.Args == nil || s.Head == "reset" {
				continue
			}
			before, mine := changes(), n.Ctx.Stats.Dirty
			_, err := conn.Do(s.Args...)
			require.NoError(t, err)
			if s.Args[0] == "CONFIG" {
				n.Configure(t, s.Args[2], s.Args[3])
			} else {
				n.Propagate(s.Args...)
			}
			if theirs, mine := changes()-before, n.Ctx.Stats.Dirty-mine; mine != theirs && s.Mark != "-" && s.Args[0] != "XREADGROUP" { // 8.0 does not count a look at the history
				t.Errorf("%s:%d %s\nours %d, Redis %d", path, s.At, s.Head, mine, theirs)
			}
		}
	}
}

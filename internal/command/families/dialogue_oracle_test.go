//go:build oracle

package families

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
)

// replayInSecond replays a dialogue until it has run within one second of the
// server's clock: a second that begins in between counts as idle time. The
// clock is up to 0.1 s late.
func replayInSecond(t *testing.T, s *testserver.Server, lines []commandtest.DialogueLine) []string {
	for try := 1; ; try++ {
		second := time.Now().Truncate(time.Second)
		time.Sleep(time.Until(second.Add(200 * time.Millisecond)))
		out := replay(t, s, lines)
		if time.Since(second) < time.Second || try == 20 {
			return out
		}
	}
}

// replay runs a dialogue on a server and returns the replies by line.
func replay(t *testing.T, s *testserver.Server, lines []commandtest.DialogueLine) []string {
	out := make([]string, len(lines))
	dial := func() *testserver.Conn {
		c, err := testserver.Dial(s.Addr)
		require.NoError(t, err)
		t.Cleanup(func() { c.Close() })
		_, err = c.Do("FLUSHALL")
		require.NoError(t, err)
		return c
	}
	c := dial()
	for i := range lines {
		l := &lines[i]
		switch {
		case strings.HasPrefix(l.Text, "proto "):
			_, err := c.Do("HELLO", l.Text[6:])
			require.NoError(t, err)
		case l.Text == "reset":
			c = dial()
		case l.Args != nil:
			v, err := c.Do(l.Args...)
			require.NoError(t, err, l.Text)
			out[i] = l.Show(commandtest.FromWire(v))
		}
	}
	return out
}

func TestDialoguesAgainstOracles(t *testing.T) {
	servers := commandtest.Oracles(t)
	files, err := filepath.Glob("../*/testdata/dialogues/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		lines := commandtest.ReadDialogue(t, path)
		by := map[string][]string{}
		for mark, s := range servers {
			by[mark] = replayInSecond(t, s, lines)
		}
		var text strings.Builder
		for i := range lines {
			l := &lines[i]
			text.WriteString(l.Text + "\n")
			if l.Args == nil {
				continue
			}
			want := l.Reply
			switch {
			case l.Mark == "-":
			case l.Mark == "" && by["7"][i] != by["8"][i]:
				t.Errorf("%s:%d %s\n7.0 %s\n8.0 %s", path, l.At, l.Text, by["7"][i], by["8"][i])
			case l.Mark == "":
				want = by["8"][i]
			default:
				want = by[l.Mark][i]
			}
			if !*commandtest.Update && want != l.Reply {
				t.Errorf("%s:%d %s\nfile   %s\noracle %s", path, l.At, l.Text, l.Reply, want)
			}
			if want != "" {
				text.WriteString(want + "\n")
			}
		}
		if *commandtest.Update {
			require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o644))
		}
	}
}

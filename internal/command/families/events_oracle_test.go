//go:build oracle

package families

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
)

// listener is a client of a real server that gets its keyspace events.
type listener struct {
	t    *testing.T
	conn *testserver.Conn // runs commands
	sub  *testserver.Conn
}

func newListener(t *testing.T, addr string) *listener {
	dial := func() *testserver.Conn {
		c, err := testserver.Dial(addr)
		require.NoError(t, err)
		c.Timeout = time.Minute
		t.Cleanup(func() { c.Close() })
		return c
	}
	l := &listener{t: t, conn: dial(), sub: dial()}
	for _, cmd := range [][]string{{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}, {"FLUSHALL"}, {"CONFIG", "SET", "notify-keyspace-events", "AEmn"}} {
		v, err := l.conn.Do(cmd...)
		require.NoError(t, err)
		require.False(t, v.IsError(), "%s: %s", cmd, v)
	}
	_, err := l.sub.Do("PSUBSCRIBE", "__keyevent@*__:*")
	require.NoError(t, err)
	return l
}

func (l *listener) close() {
	l.conn.Close()
	l.sub.Close()
}

// do runs a command and returns its events.
func (l *listener) do(args ...string) (events []string) {
	_, err := l.conn.Do(args...)
	require.NoError(l.t, err, "%s", args)
	require.NoError(l.t, l.sub.Send("PING", "fence"))
	for {
		v, err := l.sub.Receive()
		require.NoError(l.t, err)
		if v.Elems[0].Str == "pong" {
			return events
		}
		channel := v.Elems[2].Str // __keyevent@0__:set
		db, event, _ := strings.Cut(strings.TrimPrefix(channel, "__keyevent@"), "__:")
		n, err := strconv.Atoi(db)
		require.NoError(l.t, err)
		events = append(events, commandtest.EventLine(event, n, v.Elems[3].Str))
	}
}

// TestEventsAgainstOracles compares the files with both servers, and with -update
// writes them.
func TestEventsAgainstOracles(t *testing.T) {
	servers := commandtest.Oracles(t)
	files, err := filepath.Glob("../*/testdata/events/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		by := map[string]*listener{}
		for mark, s := range servers {
			by[mark] = newListener(t, s.Addr)
		}
		var text strings.Builder
		for _, s := range commandtest.ReadEvents(t, path) {
			text.WriteString(s.Head + "\n")
			switch {
			case s.Head == "reset":
				by["7"].do("FLUSHALL")
				by["8"].do("FLUSHALL")
				continue
			case s.Args == nil:
				continue
			}
			seven, eight := by["7"].do(s.Args...), by["8"].do(s.Args...)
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
		by["7"].close()
		by["8"].close()
		if *commandtest.Update {
			require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o644))
		}
	}
}

// TestDialogueEventsAgainstOracles plays the dialogues, which go to the corners of
// every command, and compares the events of each line.
func TestDialogueEventsAgainstOracles(t *testing.T) {
	servers := commandtest.Oracles(t)
	files, err := filepath.Glob("../*/testdata/dialogues/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		var n *commandtest.Node
		var log *commandtest.EventLog
		by := map[string]*listener{}
		begin := func() {
			n = commandtest.NewNode(t)
			log = commandtest.ListenTo(n)
			for mark, s := range servers {
				if by[mark] != nil {
					by[mark].close()
				}
				by[mark] = newListener(t, s.Addr)
			}
		}
		begin()
		for _, l := range commandtest.ReadDialogue(t, path) {
			if l.Text == "reset" {
				begin()
			}
			if l.Args == nil || strings.EqualFold(l.Args[0], "quit") {
				continue
			}
			n.Do(l.Args...)
			ours := log.Take()
			seven, eight := by["7"].do(l.Args...), by["8"].do(l.Args...)
			want := map[string][]string{"": seven, "7": seven, "8": eight}[l.Mark]
			if strings.EqualFold(l.Args[0], "xreadgroup") { // makes its consumer even if there is nothing to read, since 7.2
				want = eight
			}
			if l.Mark != "-" && !slices.Equal(ours, want) {
				t.Errorf("%s:%d %s\nours %q\n7.0  %q\n8.0  %q", path, l.At, l.Text, ours, seven, eight)
			}
		}
		by["7"].close()
		by["8"].close()
	}
}

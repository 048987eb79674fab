//go:build oracle

package command

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// follower is a replica of a real server that keeps nothing.
type follower struct {
	t      *testing.T
	conn   *testserver.Conn // runs commands
	fencer *testserver.Conn
	nc     net.Conn
	r      *bufio.Reader
	fences int
	db     string
}

func follow(t *testing.T, addr string) *follower {
	f := &follower{t: t}
	for _, c := range []**testserver.Conn{&f.conn, &f.fencer} {
		var err error
		*c, err = testserver.Dial(addr)
		require.NoError(t, err)
	}
	for _, cmd := range [][]string{{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}, {"FLUSHALL"}, {"CONFIG", "SET", "repl-ping-replica-period", "3600"}} {
		v, err := f.conn.Do(cmd...)
		require.NoError(t, err)
		require.False(t, v.IsError(), "%s: %s", cmd, v)
	}
	var err error
	f.nc, err = net.Dial("tcp", addr)
	require.NoError(t, err)
	f.r = bufio.NewReader(f.nc)
	_, err = f.nc.Write([]byte("PSYNC ? -1\r\n"))
	require.NoError(t, err)
	for {
		line := f.line()
		if strings.HasPrefix(line, "$") {
			n, err := strconv.Atoi(line[1:])
			require.NoError(t, err)
			_, err = io.CopyN(io.Discard, f.r, int64(n))
			require.NoError(t, err)
			break
		}
	}
	f.take()
	return f
}

func (f *follower) close() {
	f.nc.Close()
	f.conn.Close()
	f.fencer.Close()
}

func (f *follower) line() string {
	require.NoError(f.t, f.nc.SetReadDeadline(time.Now().Add(time.Minute)))
	line, err := f.r.ReadString('\n')
	require.NoError(f.t, err)
	return strings.TrimRight(line, "\r\n")
}

// take returns what came since the last time.
func (f *follower) take() (out []string) {
	f.fences++
	fence := fmt.Sprint(f.fences)
	_, err := f.fencer.Do("PUBLISH", "fence", fence)
	require.NoError(f.t, err)
	now := time.Now().UnixMilli()
	for {
		n, err := strconv.Atoi(f.line()[1:])
		require.NoError(f.t, err)
		args := make([]string, n)
		for i := range args {
			size, err := strconv.Atoi(f.line()[1:])
			require.NoError(f.t, err)
			buf := make([]byte, size+2)
			_, err = io.ReadFull(f.r, buf)
			require.NoError(f.t, err)
			args[i] = string(buf[:size])
		}
		switch {
		case args[0] == "PUBLISH" && args[1] == "fence":
			if n := len(out); n > 0 && strings.HasPrefix(out[n-1], "SELECT ") { // the fence's own
				out = out[:n-1]
			}
			if args[2] == fence {
				return out
			}
			continue
		case args[0] == "SELECT" && (len(out) == 0 || f.db == args[1]): // where the stream stood before
			f.db = args[1]
			continue
		case args[0] == "SELECT":
			f.db = args[1]
		}
		out = append(out, effectLine(args, now))
	}
}

func (f *follower) do(args ...string) []string {
	_, err := f.conn.Do(args...)
	require.NoError(f.t, err, "%s", args)
	return f.take()
}

// TestEffectsAgainstOracles compares the files with both servers, and with -update
// writes them.
func TestEffectsAgainstOracles(t *testing.T) {
	servers := oracles(t)
	files, err := filepath.Glob("testdata/effects/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		by := map[string]*follower{}
		for mark, s := range servers {
			by[mark] = follow(t, s.Addr)
		}
		var text strings.Builder
		for _, s := range readEvents(t, path) {
			text.WriteString(s.head + "\n")
			switch {
			case s.head == "reset":
				by["7"].do("FLUSHALL")
				by["8"].do("FLUSHALL")
				continue
			case s.args == nil:
				continue
			}
			seven, eight := by["7"].do(s.args...), by["8"].do(s.args...)
			want := eight
			switch {
			case s.mark == "7":
				want = seven
			case s.mark == "-":
				want = s.events
			case s.mark == "" && !slices.Equal(seven, eight):
				t.Errorf("%s:%d %s\n7.0 %q\n8.0 %q", path, s.at, s.head, seven, eight)
			}
			if !*update && !slices.Equal(want, s.events) {
				t.Errorf("%s:%d %s\nfile   %q\noracle %q", path, s.at, s.head, s.events, want)
			}
			for _, e := range want {
				text.WriteString(e + "\n")
			}
		}
		by["7"].close()
		by["8"].close()
		if *update {
			require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o644))
		}
	}
}

// TestDirtyAgainstOracle compares by how much every command of the files grows the
// count of changes, by which `save` rules go.
func TestDirtyAgainstOracle(t *testing.T) {
	files, err := filepath.Glob("testdata/effects/*.txt")
	require.NoError(t, err)
	conn, err := testserver.Dial(oracles(t)["8"].Addr)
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
		n := newNode(t, Families()...)
		for _, cmd := range [][]string{{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}, {"FLUSHALL"}} {
			_, err := conn.Do(cmd...)
			require.NoError(t, err)
		}
		for _, s := range readEvents(t, path) {
			if s.args == nil || s.head == "reset" {
				continue
			}
			before, mine := changes(), n.c.Stats.Dirty
			_, err := conn.Do(s.args...)
			require.NoError(t, err)
			if s.args[0] == "CONFIG" {
				n.configure(t, s.args[2], s.args[3])
			} else {
				n.propagate(s.args...)
			}
			if theirs, mine := changes()-before, n.c.Stats.Dirty-mine; mine != theirs && s.mark != "-" && s.args[0] != "XREADGROUP" { // 8.0 does not count a look at the history
				t.Errorf("%s:%d %s\nours %d, Redis %d", path, s.at, s.head, mine, theirs)
			}
		}
	}
}

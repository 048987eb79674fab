//go:build oracle

package commandtest

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

var Update = flag.Bool("update", false, "write what the oracles reply or publish into testdata")

// Oracles starts redis-server 7.0 and 8.0.
func Oracles(t *testing.T) map[string]*testserver.Server {
	out := map[string]*testserver.Server{}
	for mark, name := range map[string]string{"7": "redis", "8": "redis8"} {
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		out[mark] = testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes"}})
	}
	return out
}

func FromWire(v testserver.Value) resp.Value {
	out := resp.Value{Type: v.Type, Null: v.Null, Str: v.Str}
	for _, e := range v.Elems {
		out.Elems = append(out.Elems, FromWire(e))
	}
	return out
}

// Follower is a replica of a real server that keeps nothing.
type Follower struct {
	t      *testing.T
	conn   *testserver.Conn // runs commands
	fencer *testserver.Conn
	nc     net.Conn
	r      *bufio.Reader
	fences int
	db     string
}

func Follow(t *testing.T, addr string) *Follower {
	f := &Follower{t: t}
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
	f.Take()
	return f
}

func (f *Follower) Close() {
	f.nc.Close()
	f.conn.Close()
	f.fencer.Close()
}

func (f *Follower) line() string {
	require.NoError(f.t, f.nc.SetReadDeadline(time.Now().Add(time.Minute)))
	line, err := f.r.ReadString('\n')
	require.NoError(f.t, err)
	return strings.TrimRight(line, "\r\n")
}

// Take returns what came since the last time.
func (f *Follower) Take() (out []string) {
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

func (f *Follower) Do(args ...string) []string {
	_, err := f.conn.Do(args...)
	require.NoError(f.t, err, "%s", args)
	return f.Take()
}

// field is the value under a key of a RESP2 map.
func field(v resp.Value, key string) string {
	for i := 0; i+1 < len(v.Elems); i += 2 {
		if v.Elems[i].Str == key {
			return v.Elems[i+1].String()
		}
	}
	return ""
}

func DocsEqual(t *testing.T, name string, ours, theirs resp.Value, report bool) bool {
	equal := true
	compare := func(what, a, b string) {
		if a != b {
			equal = false
			if report {
				t.Errorf("%s %s\nours   %s\ntheirs %s", name, what, a, b)
			}
		}
	}
	for _, key := range []string{"since", "group", "doc_flags", "deprecated_since", "arguments"} {
		compare(key, field(ours, key), field(theirs, key))
	}
	for _, key := range []string{"summary", "complexity"} {
		compare("has "+key, yesNo(field(ours, key) != ""), yesNo(field(theirs, key) != ""))
	}
	compare("history", versions(ours), versions(theirs))
	return equal
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// versions lists the versions of a history.
func versions(v resp.Value) (out string) {
	for i := 0; i+1 < len(v.Elems); i += 2 {
		if v.Elems[i].Str == "history" {
			for _, h := range v.Elems[i+1].Elems {
				out += h.Elems[0].Str + " "
			}
		}
	}
	return out
}

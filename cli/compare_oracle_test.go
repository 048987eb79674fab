//go:build oracle

package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/compare"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
	"clusternode/slots"
)

// serverBinary returns "ours" or an oracle.
func serverBinary(t *testing.T, name string) testserver.Binary {
	bin, err := testserver.Oracle(name)
	if name == "ours" {
		bin, err = testserver.Ours()
	}
	require.NoError(t, err)
	return bin
}

// routedClient sends commands to the owner of a key's slot. One goroutine may use it while another closes it.
type routedClient struct {
	addrs  []string
	owners map[slots.Slot]string
	next   int // the node to ask about a slot whose owner is unknown

	mu    sync.Mutex
	conns map[string]*testserver.Conn // nil after close
}

func newRoutedClient(t *testing.T, servers ...*testserver.Server) *routedClient {
	c := &routedClient{addrs: addresses(servers), owners: map[slots.Slot]string{}, conns: map[string]*testserver.Conn{}}
	t.Cleanup(c.close)
	return c
}

func (c *routedClient) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		conn.Close()
	}
	c.conns = nil
}

func (c *routedClient) connect(addr string) (conn *testserver.Conn, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conns == nil {
		return nil, errors.New("the client is closed")
	}
	if c.conns[addr] == nil {
		if conn, err = testserver.DialWithin(addr, 5*time.Minute); err != nil {
			return nil, err
		}
		c.conns[addr] = conn
	}
	return c.conns[addr], nil
}

// disconnect forgets the owner of a key, and the state of the connection to it.
func (c *routedClient) disconnect(key string) {
	slot := slots.Of([]byte(key))
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn := c.conns[c.owners[slot]]; conn != nil {
		conn.Close()
		delete(c.conns, c.owners[slot])
	}
	delete(c.owners, slot)
	c.next++
}

// doOnOwner sends a command to the last known owner of a key.
func (c *routedClient) doOnOwner(key string, args ...string) (v resp.Value, err error) {
	slot := slots.Of([]byte(key))
	if c.owners[slot] == "" {
		c.owners[slot] = c.addrs[c.next%len(c.addrs)]
	}
	conn, err := c.connect(c.owners[slot])
	if err != nil {
		return v, err
	}
	return conn.Do(args...)
}

// do follows redirections, and does not repeat a command after a connection error.
func (c *routedClient) do(key string, args ...string) (v resp.Value, err error) {
	for range 5 {
		if v, err = c.doOnOwner(key, args...); err != nil || !v.IsError() || !strings.HasPrefix(v.Str, "MOVED ") {
			break
		}
		c.owners[slots.Of([]byte(key))] = strings.Fields(v.Str)[2]
	}
	return v, err
}

// must runs commands that are separated by semicolons. "$k" stands for the key.
func (c *routedClient) must(t *testing.T, key, commands string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		if args := commandFor(key, command); len(args) > 0 {
			v, err := c.do(key, args...)
			require.NoError(t, err)
			require.False(t, v.IsError(), "%.100s: %s", command, v.Str)
		}
	}
}

func commandFor(key, command string) []string {
	args := strings.Fields(command)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "$k", key)
	}
	return args
}

// numbered repeats a format with the numbers from 1 to n.
func numbered(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i+1)
	}
	return b.String()
}

func compareJSON(t *testing.T, status int, args ...string) (result compare.Result, kinds map[string]compare.DifferenceKind) {
	t.Helper()
	got := run(t, append([]string{"compare", "--json"}, args...)...)
	require.Equal(t, status, got.status, got)
	decode(t, got.out, &result)
	require.Empty(t, result.Error)
	require.Equal(t, status == exitOK, result.Equal)
	kinds = map[string]compare.DifferenceKind{}
	for _, d := range result.Differences {
		if d.Key == nil {
			kinds["library "+d.Library] = d.Kind
		} else {
			kinds[strconv.Itoa(*d.DB)+" "+*d.Key] = d.Kind
		}
	}
	require.Len(t, kinds, result.Count)
	return result, kinds
}

// TestCompare writes the same data to both sides in different encodings, and then makes one change to each key.
func TestCompare(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 5000)
	const stream = "XADD $k 1-1 a 1; XADD $k 2-1 a 2; XGROUP CREATE $k g 0; XREADGROUP GROUP g c COUNT 1 STREAMS $k >"
	bigStream := numbered(150, "XADD $k %d-1 f v;") + "XGROUP CREATE $k g 0; XREADGROUP GROUP g c STREAMS $k >"
	cases := map[string]struct {
		write, change string
		want          compare.DifferenceKind
	}{
		"missing":        {"SET $k 1", "DEL $k", compare.DiffersMissing},
		"extra":          {"", "SET $k 1", compare.DiffersExtra},
		"type":           {"RPUSH $k a", "DEL $k; SADD $k a", compare.DiffersType},
		"007":            {"SET $k 7", "SET $k 07", compare.DiffersValue},
		"big string":     {"SETRANGE $k 2500000 a", "SETRANGE $k 2000000 b", compare.DiffersValue},
		"hyperloglog":    {"PFADD $k a b c", "PFADD $k d", compare.DiffersValue},
		"ttl":            {"SET $k 1 PXAT 9000000000000", "PEXPIREAT $k 9000000000001", compare.DiffersTTL},
		"persisted":      {"SET $k 1 PXAT 9000000000000", "PERSIST $k", compare.DiffersTTL},
		"list order":     {"RPUSH $k a b", "LMOVE $k $k LEFT RIGHT", compare.DiffersValue},
		"big list":       {"RPUSH $k" + numbered(2000, " %d"), "LSET $k 1999 x", compare.DiffersValue},
		"long element":   {"RPUSH $k " + long + "a", "LSET $k 0 " + long + "b", compare.DiffersValue},
		"set":            {"SADD $k 3 1 2", "SREM $k 1; SADD $k 4", compare.DiffersValue},
		"big set":        {"SADD $k" + numbered(2000, " m%d"), "SREM $k m7; SADD $k x", compare.DiffersValue},
		"score":          {"ZADD $k 0.1 a -0 b inf c 1e30 d", "ZADD $k 0.10000000000000002 a", compare.DiffersValue},
		"big zset":       {"ZADD $k" + numbered(2000, " 1 m%d"), "ZADD $k 2 m999", compare.DiffersValue},
		"hash":           {"HSET $k a 1 b 2", "HSET $k a 2 b 1", compare.DiffersValue},
		"big hash":       {"HSET $k" + numbered(2000, " f%d v"), "HPEXPIREAT $k 9000000000000 FIELDS 1 f77", compare.DiffersFieldTTL},
		"long field":     {"HSETEX $k PXAT 9000000000000 FIELDS 1 " + long + " v", "HPEXPIREAT $k 9000000000001 FIELDS 1 " + long, compare.DiffersFieldTTL},
		"entry":          {"XADD $k 1-1 a b", "DEL $k; XADD $k 1-1 b a", compare.DiffersValue},
		"last id":        {stream, "XSETID $k 9-9", compare.DiffersValue},
		"group":          {stream, "XGROUP SETID $k g 2-1", compare.DiffersGroups},
		"consumer":       {stream, "XGROUP CREATECONSUMER $k g d", compare.DiffersGroupStats},
		"deliveries":     {stream, "XCLAIM $k g c 0 1-1", compare.DiffersGroupStats},
		"entries read":   {stream, "XGROUP SETID $k g 1-1 ENTRIESREAD 2", compare.DiffersGroupStats},
		"owner":          {stream + "; XGROUP CREATECONSUMER $k g d", "XCLAIM $k g d 0 1-1 JUSTID", compare.DiffersGroups},
		"stream ttl":     {stream, "XCLAIM $k g c 0 1-1; EXPIRE $k 9000", compare.DiffersTTL},
		"field ttl gone": {"HSETEX $k PXAT 9000000000000 FIELDS 1 f v", "HPERSIST $k FIELDS 1 f", compare.DiffersFieldTTL},
		"long value":     {"HSET $k f " + long + "a", "HSET $k f " + long + "b", compare.DiffersValue},
		"full page":      {"SETRANGE $k 32767 a", "APPEND $k b", compare.DiffersValue},
		"big pending":    {bigStream, "XACK $k g 149-1", compare.DiffersGroups},
		"empty stream":   {"XGROUP CREATE $k g 0 MKSTREAM", "XGROUP DESTROY $k g", compare.DiffersGroups},
		"bin\xff\x1b[2J": {"SET $k 1", "SET $k 2", compare.DiffersValue},
	}
	const library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"
	for _, name := range []string{"redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source := testserver.Start(t, serverBinary(t, name), testserver.Options{Args: []string{
				"--hash-max-listpack-entries", "0", "--set-max-intset-entries", "0", "--set-max-listpack-entries", "0",
				"--zset-max-listpack-entries", "0", "--hll-sparse-max-bytes", "0", "--stream-node-max-entries", "1",
			}})
			targets := testserver.StartCluster(t, serverBinary(t, "ours"), 2)
			a, b := newRoutedClient(t, source), newRoutedClient(t, targets...)
			for key, c := range cases {
				a.must(t, key, c.write)
				b.must(t, key, c.write)
			}
			b.must(t, "hyperloglog", "PFCOUNT $k")
			for _, s := range append(targets, source) {
				_, err := s.Do("FUNCTION", "LOAD", library)
				require.NoError(t, err)
			}
			result, _ := compareJSON(t, exitOK, source.Addr, targets[0].Addr)
			require.Equal(t, [2]int{len(cases) - 1, len(cases) - 1}, [2]int{result.SourceKeys, result.TargetKeys})

			want := map[string]compare.DifferenceKind{"library lib": compare.DiffersFunction, "3 elsewhere": compare.DiffersMissing}
			for key, c := range cases {
				b.must(t, key, c.change)
				want["0 "+strings.Replace(key, "\xff\x1b", `\xff\x1b`, 1)] = c.want
			}
			a.must(t, "elsewhere", "SELECT 3; SET $k 1")
			_, err := targets[1].Do("FUNCTION", "DELETE", "lib")
			require.NoError(t, err)
			_, kinds := compareJSON(t, exitProblems, source.Addr, targets[0].Addr)
			require.Equal(t, want, kinds)
		})
	}
}

func TestCompareOptionsAndText(t *testing.T) {
	t.Parallel()
	source := testserver.Start(t, serverBinary(t, "redis"), testserver.Options{Args: []string{"--requirepass", "old"}})
	target := testserver.Start(t, serverBinary(t, "ours"), testserver.Options{Args: []string{"--requirepass", "new"}})
	a, b := newRoutedClient(t, source), newRoutedClient(t, target)
	const same = "; ZADD z 0.1 a; HSET h f v; SELECT 5; SET $k 1 PXAT "
	a.must(t, "a b\n", "AUTH old"+same+"9000000000000")
	b.must(t, "a b\n", "AUTH new"+same+"9000000000020")

	args := []string{"compare", source.Addr, target.Addr, "-a", "new"}
	require.Contains(t, run(t, args...).err, "--from-pass")
	args = append(args, "--from-pass", "old")
	got := run(t, args...)
	require.Equal(t, exitProblems, got.status)
	require.Equal(t, `[ERR] db 5 key "a b\n": expires at 2255-03-14T16:00:00.000Z on the source and at 2255-03-14T16:00:00.020Z on the target`+"\n", got.out)
	require.Equal(t, ran{out: "[OK] No differences in 3 keys.\n"}, run(t, append(args, "--ttl-tolerance", "20")...))
	asked := runWith(t, "new\nold\n", nil, "compare", source.Addr, target.Addr, "--askpass", "--from-askpass", "--ttl-tolerance", "20")
	require.Zero(t, asked.status, asked)
	require.Equal(t, "Password of the target: Password of the source: ", asked.err)
	require.Contains(t, run(t, "compare", target.Addr, target.Addr, "-a", "new", "--from-pass", "new").err, "are the same server or cluster")
}

func TestCompareDatabasesAndStreamSettings(t *testing.T) {
	t.Parallel()
	source := testserver.Start(t, serverBinary(t, "redis88"), testserver.Options{})
	targets := testserver.StartCluster(t, serverBinary(t, "ours"), 1, "--cluster-databases", "32")
	a, b := newRoutedClient(t, source), newRoutedClient(t, targets...)
	const same = "XADD stream 1-1 f v; SELECT 2; SET same 1; SET value 1;"
	a.must(t, "", same+"SET moved 1")
	b.must(t, "", same+"SET value 2; SELECT 20; SET moved 1; SELECT 0; XCFGSET stream IDMP-MAXSIZE 7")
	_, kinds := compareJSON(t, exitProblems, source.Addr, targets[0].Addr)
	require.Equal(t, map[string]compare.DifferenceKind{"0 stream": compare.DiffersValue, "2 value": compare.DiffersValue, "2 moved": compare.DiffersMissing, "20 moved": compare.DiffersExtra}, kinds)
}

// What cannot be read must not count as equal.
func TestCompareFailsOnUnreadableData(t *testing.T) {
	t.Parallel()
	bin := serverBinary(t, "redis88")
	hidden := testserver.Start(t, bin, testserver.Options{Args: []string{"--rename-command", "FUNCTION", "FN"}})
	source, target := testserver.Start(t, bin, testserver.Options{}), testserver.Start(t, bin, testserver.Options{})
	fails := func(want string, args ...string) {
		t.Helper()
		got := run(t, append([]string{"compare"}, args...)...)
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.out+got.err, want)
	}
	_, err := hidden.Do("FN", "LOAD", moveLibrary)
	require.NoError(t, err)
	fails("FUNCTION LIST is denied, renamed or disabled", hidden.Addr, target.Addr)

	a, b := newRoutedClient(t, source), newRoutedClient(t, target)
	a.must(t, "k", "ARSET $k 0 a; ACL SETUSER limited on >pass ~other +@all")
	b.must(t, "k", "ARSET $k 0 a")
	require.Zero(t, run(t, "compare", source.Addr, target.Addr).status)
	b.must(t, "k", "ARSET $k 0 b")
	fails(`"k"`, source.Addr, target.Addr)
	fails("NOPERM", source.Addr, target.Addr, "--from-user", "limited", "--from-pass", "pass")
}

// TestCompareReadsAgain repairs the differences after the first reading, while the target's scan waits in a proxy.
func TestCompareReadsAgain(t *testing.T) {
	t.Parallel()
	bin := serverBinary(t, "ours")
	source, target := testserver.Start(t, bin, testserver.Options{}), testserver.Start(t, bin, testserver.Options{})
	a, b := newRoutedClient(t, source), newRoutedClient(t, target)
	a.must(t, "", "SET late 2; SET expiring 1; SET hot 1")
	b.must(t, "", "SET late 1; SET hot 0")
	addr := interceptingProxy(t, target.Addr, func(command []string) {
		var err error
		switch {
		case command[0] == "SCAN":
			if _, err = target.Do("SET", "late", "2"); err == nil {
				_, err = source.Do("PEXPIREAT", "expiring", "1")
			}
		case command[0] == "GETRANGE" && command[1] == "hot":
			_, err = target.Do("DECR", "hot")
		}
		if err != nil {
			t.Error(err)
		}
	})
	_, kinds := compareJSON(t, exitProblems, source.Addr, addr)
	require.Equal(t, map[string]compare.DifferenceKind{"0 hot": compare.DiffersChanging}, kinds)
}

// interceptingProxy serves one connection, and calls before ahead of each command.
func interceptingProxy(t *testing.T, to string, before func(command []string)) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	out, err := net.Dial("tcp", to)
	require.NoError(t, err)
	t.Cleanup(func() { ln.Close(); out.Close() })
	go func() {
		in, err := ln.Accept()
		if err != nil {
			return
		}
		defer in.Close()
		go func() { _, _ = io.Copy(in, out) }() // ends when either side closes
		for r := bufio.NewReader(in); err == nil; {
			var v resp.Value
			if v, err = resp.ReadValue(r, resp.DefaultReplyLimits); err == nil {
				var command []string
				for _, e := range v.Elems {
					command = append(command, e.Str)
				}
				before(command)
				_, err = out.Write(testserver.AppendCommand(nil, command...))
			}
		}
	}()
	return ln.Addr().String()
}

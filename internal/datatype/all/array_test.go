package all_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

var arraySample = sample{
	add: func(k string, i int, s string) words { return words{"ARSET", k, strconv.Itoa(i), s} },
	edit: func(k string) []words {
		return []words{{"ARSET", k, "5", content(6)}, {"ARDEL", k, "2"}, {"ARSEEK", k, "18446744073709551614"}, {"ARINSERT", k, "-7"}}
	},
	read: func(k string) words { return words{"ARGETRANGE", k, "0", "9"} },
}

func (n *node) savedVersion() string {
	n.do("SAVE")
	b, err := os.ReadFile(filepath.Join(n.dir, "dump.rdb"))
	require.NoError(n.t, err)
	return string(b[:9])
}

func TestOnlyFilesWithArraysHaveVersion14(t *testing.T) {
	testrun.Tier2(t)
	n := start(t)
	for _, value := range []string{"flat", content(0) + long} {
		for _, script := range []string{
			"DEL a", "UNLINK a", "ARDEL a 0", "SET a v", "FLUSHALL", "FLUSHDB ASYNC", "PEXPIREAT a 1", "DEBUG RELOAD;DEL a",
			"EXPIRE a 1000;PERSIST a;DEL a", "RENAME a b;DEL b", "COPY a b;DEL a;DEL b", "MOVE a 1;SWAPDB 0 1;DEL a",
			"CONFIG SET maxmemory-policy allkeys-random maxmemory 1",
		} {
			n.do("ARSET", "a", "0", value)
			for command := range strings.SplitSeq(script, ";") {
				require.Equal(t, "REDIS0014", n.savedVersion(), script)
				n.do(strings.Fields(command)...)
			}
			poll.Until(n.t, func() bool { return n.do("TYPE", "a").Str != "array" }, "the removal")
			require.Equal(t, "REDIS0011", n.savedVersion(), script)
			n.pipeline([]words{{"CONFIG", "SET", "maxmemory", "0"}, {"FLUSHALL"}})
		}
	}
}

func TestArraysAreSavedWithEveryRDBVersion(t *testing.T) {
	for _, version := range []string{"10", "80"} {
		p := start(t)
		r := start(t, "--replicaof", "127.0.0.1", p.port, "--rdb-version", version)
		r.awaitInfo("master_link_status", "up")
		p.do("ARSET", "a", "0", "x")
		p.do("WAIT", "1", "0")
		require.Equal(t, "REDIS0014", r.savedVersion())

		p.do("CONFIG", "SET", "rdb-version", version)
		require.Contains(t, p.try("ARSET", "b", "0", "x").Str, "Set rdb-version to 11")
		require.Contains(t, p.try("RESTORE", "b", "0", p.do("DUMP", "a").Str).Str, "Set rdb-version to 11")
		p.do("DEBUG", "RELOAD")
		require.Equal(t, "x", p.do("ARGET", "a", "0").Str)
	}
}

func TestArrayEvents(t *testing.T) {
	n := start(t, "--notify-keyspace-events", "Kga")
	listener := n.connect()
	listener.do("SUBSCRIBE", "__keyspace@0__:a")
	for command := range strings.SplitSeq("ARSET a 0 x;ARDEL a 9;ARMSET a 1 x;ARSEEK a 2;ARINSERT a x;ARRING a 9 x;ARDEL a 0;ARDELRANGE a 0 9", ";") {
		n.do(strings.Fields(command)...)
	}
	for want := range strings.FieldsSeq("arset armset arseek arinsert arring ardel ardelrange del") {
		v, err := listener.conn.Receive()
		require.NoError(t, err)
		require.Equal(t, want, v.Elems[2].Str)
	}
}

func TestArrayPatternsHaveAWorkLimit(t *testing.T) {
	testrun.Tier2(t)
	n := start(t)
	n.do("ARSET", "a", "0", strings.Repeat("ab", 200)+"c", strings.Repeat("ab", 10_000))
	for kind, pattern := range map[string]string{"RE": strings.Repeat("[ab]{255}", 200) + "c", "GLOB": "*" + strings.Repeat("ab", 10_000) + "c*"} {
		require.Contains(t, n.try("ARGREP", "a", "0", "9", "EXACT", "x", kind, pattern).Str, "the patterns are too large")
	}
	require.Len(t, n.do("ARGREP", "a", "0", "9", "RE", "[ab]{255}c").Elems, 1)
}

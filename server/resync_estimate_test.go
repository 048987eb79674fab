package server

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// checkDump saves a node's data, and checks the file as a replica would.
func checkDump(t *testing.T, n *testNode, depth snapshot.Depth) snapshot.Checked {
	require.Equal(t, "+OK", n.dial().do("SAVE"))
	file, err := os.ReadFile(n.s.cfg.Path("dbfilename"))
	require.NoError(t, err)
	checked, err := n.s.snaps.Check(bytes.NewReader(file), depth)
	require.NoError(t, err)
	return checked
}

func TestCheckDoesNotOverestimateCompressedLists(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--dir", t.TempDir(), "--list-compress-depth", "1", "--rdbcompression", "no")
	<-n.s.Loaded()
	c := n.dial()
	for i := range 500 {
		require.Equal(t, fmt.Sprint(":", i+1), c.do("RPUSH", "queue", strings.Repeat("job ", 250)))
	}
	for _, depth := range []snapshot.Depth{snapshot.CheckValues, snapshot.CheckSize} {
		m := n.s.ks.Memory()
		require.Less(t, checkDump(t, n, depth).PlainBytes, 2*(m.EntryBytes+m.TableBytes), "depth %d", depth)
	}
}

func TestSnapshotTellsTheMemoryOfLiveSearchDocuments(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--dir", t.TempDir())
	<-n.s.Loaded()
	c := n.dial()
	require.Equal(t, "+OK", c.do("FT.CREATE", "i", "SCHEMA", "t", "TAG", "SORTABLE"))
	c.do("EVAL", "for i = 1, 10000 do redis.call('HSET', i, 't', redis.sha1hex(i)) end", "0")
	c.do("FT.SEARCH", "i", "*", "LIMIT", "0", "0") // it waits for the index
	early := checkDump(t, n, snapshot.CheckValues).IndexBytes
	var full int64
	poll.Until(t, func() bool {
		full = checkDump(t, n, snapshot.CheckValues).IndexBytes
		used := n.s.ks.Memory().IndexBytes
		return used/2 < full && full <= used
	}, "the index is sealed")
	require.LessOrEqual(t, early, full, "a buffer shrinks when it is sealed")

	c.do("EVAL", "for i = 1, 9000 do redis.call('DEL', i) end", "0")
	require.Less(t, checkDump(t, n, snapshot.CheckValues).IndexBytes, full/4, "a replica does not index deleted documents")

	require.Equal(t, "+OK", c.do("FT.DROPINDEX", "i"))
	require.Zero(t, checkDump(t, n, snapshot.CheckValues).IndexBytes)
}

// Too much would refuse a snapshot that fits, and too little would get the replica killed.
func TestCheckMeasuresWhatTheDataTakes(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, command := range []string{
		"'SET', i, i", "'SET', i, 1, 'EX', 9999", "'SET', '{tag}'..i, 1, 'EX', 9999", "'SET', i, string.rep('v', 200)",
		"'HSET', i, 'f', 'v'", "'HSET', 'h', i, 'v'", "'SADD', 's', 'm'..i", "'ZADD', 'z', i, 'm'..i",
		"'RPUSH', 'l', 'element'..i", "'XADD', 'x', '*', 'f', i", `'JSON.SET', i, '$', '{"a":['..i..',"b"]}'`,
	} {
		n := startNode(t, false, "--dir", t.TempDir(), "--enable-debug-command", "yes")
		<-n.s.Loaded()
		c := n.dial()
		require.Equal(t, ":1", c.do("EVAL", "for i = 1, 50000 do redis.call("+command+") end return 1", "0"))
		require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
		m := n.s.ks.Memory()
		require.InEpsilon(t, m.EntryBytes+m.TableBytes, checkDump(t, n, snapshot.CheckValues).PlainBytes, 0.05, command)
		n.s.Close()
	}
}

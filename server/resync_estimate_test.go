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
func checkDump(t *testing.T, n *testNode, decode bool) snapshot.Checked {
	require.Equal(t, "+OK", n.dial().do("SAVE"))
	file, err := os.ReadFile(n.s.cfg.Path("dbfilename"))
	require.NoError(t, err)
	checked, err := n.s.snaps.Check(bytes.NewReader(file), decode)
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
	for _, decode := range []bool{true, false} {
		m := n.s.ks.Memory()
		require.Less(t, checkDump(t, n, decode).PlainBytes, 2*(m.EntryBytes+m.TableBytes), "decode: %v", decode)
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
	early := checkDump(t, n, true).IndexBytes
	var full int64
	poll.Until(t, func() bool {
		full = checkDump(t, n, true).IndexBytes
		used := n.s.ks.Memory().IndexBytes
		return used/2 < full && full <= used
	}, "the index is sealed")
	require.LessOrEqual(t, early, full, "a buffer shrinks when it is sealed")

	c.do("EVAL", "for i = 1, 9000 do redis.call('DEL', i) end", "0")
	require.Less(t, checkDump(t, n, true).IndexBytes, full/4, "a replica does not index deleted documents")

	require.Equal(t, "+OK", c.do("FT.DROPINDEX", "i"))
	require.Zero(t, checkDump(t, n, true).IndexBytes)
}

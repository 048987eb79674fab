package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// Redisson passes connected_slaves to WAIT, so the field must not count a connection that never acknowledges a write.
func TestConnectedSlavesLeavesOutTools(t *testing.T) {
	n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0")
	c := n.dial()
	counts := func() string {
		info := c.infoText("replication")
		return infoField(t, info, "connected_slaves") + " " + infoField(t, info, "connected_stream_readers")
	}
	tool := n.attach("listening-port", "0") // like cluster sync, it has acknowledged only offset 0
	old := n.dial()
	old.do("REPLCONF", "listening-port", "7002")
	old.send("SYNC")
	poll.Equal(t, "0 2", counts)

	c.do("CONFIG", "SET", "repl-diskless-sync-delay", "600")
	poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
	n.asks("?", -1, "capa", "eof", "listening-port", "7003", "rdb-only", "1")
	poll.Equal(t, "0 3", counts)
	n.asks("?", -1, "capa", "eof", "listening-port", "7001")
	poll.Equal(t, "1 3", counts, "a replica counts while it waits for its snapshot")
	require.Contains(t, c.infoField("slave0"), "port=7001,", "programs read as many lines as connected_slaves says")
	require.NotEmpty(t, c.infoField("slave3"))

	c.do("SET", "k", "v")
	for tool.next() != "SET k v" {
	}
	tool.ack()
	require.Equal(t, ":1", c.do("WAIT", "1", "0"))
	require.Equal(t, "2 2", counts(), "a connection that WAIT has counted is a replica")
}

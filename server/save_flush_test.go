package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
)

// keysAfterPowerLoss returns the reply to KEYS * of a node that starts with what is durable on d now.
func (n *testNode) keysAfterPowerLoss(t *testing.T, d *vfs.Disk) string {
	story, left := d.Cut(len(d.Log()), 1)
	again := n.againOn(t, left, story)
	defer again.s.Close()
	return again.dial().do("KEYS", "*")
}

func TestFlushAllIsDurableBeforeItsReply(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const slowSave = "DEBUG POPULATE 5000;CONFIG SET rdb-key-save-delay 20000;BGSAVE;"
	for name, tc := range map[string]struct{ commands, keys string }{
		"sync":                  {"WIPE", "*[]"},
		"async":                 {"WIPE ASYNC", "*[]"},
		"transaction":           {"MULTI;SET a 1;WIPE;SET b 1;EXEC", `*[$"b"]`},
		"during BGSAVE":         {slowSave + "WIPE", "*[]"},
		"no save rules":         {"CONFIG SET save ;WIPE", `*[$"old"]`},
		"no save rules, BGSAVE": {"CONFIG SET save ;" + slowSave + "WIPE", `*[$"old"]`},
		"FLUSHDB does not save": {"FLUSHDB", `*[$"old"]`},
	} {
		t.Run(name, func(t *testing.T) {
			n, d := onDisk(t, "--save", "3600 1", "--rename-command", "FLUSHALL", "WIPE")
			c := n.dial()
			c.do("SET", "old", "1")
			require.Equal(t, "+OK", c.do("SAVE"))
			for line := range strings.SplitSeq(tc.commands, ";") {
				require.NotContains(t, c.do(strings.Split(line, " ")...), "-ERR")
			}
			require.Equal(t, tc.keys, n.keysAfterPowerLoss(t, d))
			c.do("CONFIG", "SET", "rdb-key-save-delay", "0")
			poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
			require.Equal(t, tc.keys, n.keysAfterPowerLoss(t, d))
			require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
		})
	}
}

func TestFlushAllDoesNotFailSave(t *testing.T) {
	t.Parallel()
	n, d := onDisk(t, "--save", "3600 1", "--rdb-key-save-delay", "20000")
	c, saver := n.dial(), n.dial()
	c.do("DEBUG", "POPULATE", "5000")
	saver.send("SAVE")
	poll.Until(t, func() bool { _, running := n.s.snaps.Progress(); return running })
	require.Equal(t, "+OK", c.do("FLUSHALL"))
	c.do("CONFIG", "SET", "rdb-key-save-delay", "0")
	require.Equal(t, "+OK", saver.read())
	require.Equal(t, "*[]", n.keysAfterPowerLoss(t, d))
}

// The replica's file must have the offset after the transaction, or a restart would apply it twice.
func TestFlushAllIsDurableOnReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, d := onDisk(t, "--save", "3600 1")
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t, "old", "1"))
	l.ack(0)
	stream := encode("MULTI") + encode("FLUSHALL") + encode("INCR", "n") + encode("EXEC")
	l.send(stream)
	l.ack(int64(len(stream)))
	require.Equal(t, ":1", n.dial().do("DBSIZE"))
	story, left := d.Cut(len(d.Log()), 1)
	again := n.againOn(t, left, story)
	require.Equal(t, `*[$"n"]`, again.dial().do("KEYS", "*"))
	require.EqualValues(t, len(stream), again.s.repl.Stream.Offset())
}

func TestFlushAllInAOFLeavesDumpAlone(t *testing.T) {
	t.Parallel()
	on := []string{"--appendonly", "yes", "--save", "3600 1"}
	n := startNode(t, !haveLoops, on...)
	<-n.s.Loaded()
	c := n.dial()
	c.do("FLUSHALL")
	c.do("SET", "a", "1")
	require.Equal(t, "+OK", c.do("SAVE"))
	n.s.Close()
	saved := n.dumpOn(t, vfs.OS)
	c = n.again(t, !haveLoops, on...).dial()
	poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
	require.Equal(t, saved, n.dumpOn(t, vfs.OS))
}

func TestClusterResetOfReplicaReplacesDump(t *testing.T) {
	t.Parallel()
	primary := startCluster(t, 1, !haveLoops)[0]
	p := primary.dial()
	p.do("CONFIG", "SET", "repl-diskless-sync-delay", "0")
	poll.Equal(t, "+OK", func() string { return p.do("SET", "old", "1") })
	port, err := testserver.FreePorts(1)
	require.NoError(t, err)
	n, d := onDisk(t, "--save", "3600 1", "--cluster-enabled", "yes", "--bind", "127.0.0.1", "--port", strconv.Itoa(port))
	c := n.dial()
	require.NoError(t, testserver.StartReplication(n, p.endpoint()))
	poll.Equal(t, ":1", func() string { return c.do("DBSIZE") })
	require.Equal(t, `*[$"old"]`, n.keysAfterPowerLoss(t, d))
	require.Equal(t, "+OK", c.do("CLUSTER", "RESET"))
	poll.Until(t, func() bool { return c.infoField("rdb_saves") == "1" && c.infoField("rdb_bgsave_in_progress") == "0" })
	require.Equal(t, "*[]", n.keysAfterPowerLoss(t, d))
}

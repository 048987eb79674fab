package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func awaitRemoval(t *testing.T, path string) {
	poll.Until(t, func() bool {
		_, err := os.Stat(path)
		return errors.Is(err, fs.ErrNotExist)
	}, "the marker is removed")
}

func TestDivergenceLastsUntilFullResync(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, directives := range map[string][]string{
		"disk": nil, "diskless": {"--repl-diskless-load", "swapdb"}, "aof": {"--appendonly", "yes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, dir := newFakePrimary(t), t.TempDir()
			start := func() *testNode {
				return startNode(t, false, append([]string{"--dir", dir, "--replicaof", "127.0.0.1", p.port()}, directives...)...)
			}
			expect := func(n *testNode, diverged bool) {
				t.Helper()
				info := n.dial().infoText("replication")
				require.Equal(t, diverged, n.s.ailment() != "")
				require.Equal(t, diverged, n.s.clusterData().Diverged)
				if diverged {
					require.Contains(t, info, "replica_diverged:1\r\nreplica_diverged_command:lpush\r\n")
					require.Contains(t, n.dial().findings(), health.Diverged)
					require.Equal(t, "0", infoField(t, info, "slave_priority"))
				} else {
					require.NotContains(t, info, "replica_diverged")
					require.Equal(t, "100", infoField(t, info, "slave_priority"))
				}
			}
			n := start()
			l := p.accept()
			l.handshake()
			l.full(0, dumpOf(t, "k", "old"))
			harmless := encode("SELECT", "0") + encode("REPLCONF", "nosuch", "1")
			failing := encode("LPUSH", "k", "x") + encode("REPLCONF", "GETACK", "*")
			l.send(harmless)
			poll.Until(t, func() bool { return n.s.repl.link.Up() && n.s.repl.Stream.Offset() == int64(len(harmless)) }, "the stream is applied")
			expect(n, false)
			l.send(failing)
			poll.Until(t, func() bool { return n.s.repl.Stream.Offset() == int64(len(harmless+failing)) }, "the stream is applied")
			expect(n, true)
			if name != "aof" {
				require.Equal(t, "+OK", n.dial().do("SAVE"))
			}
			n.s.Close()

			n = start()
			l = p.accept()
			require.Equal(t, "PSYNC ? -1", l.handshake())
			expect(n, true)
			l.full(500, dumpOf(t, "k", "new"))
			poll.Until(t, n.s.repl.link.Up, "the link is up")
			expect(n, false)
			awaitRemoval(t, filepath.Join(dir, "dump.rdb.diverged"))
			n.s.Close()

			n = start()
			<-n.s.Loaded()
			expect(n, false)
			require.Equal(t, `$"new"`, n.dial().do("GET", "k"))
		})
	}
}

func TestPromotedDivergedReplicaSharesNoReplicationID(t *testing.T) {
	t.Parallel()
	p, n := newFakePrimary(t), startNode(t, false)
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t))
	l.send(encode("MULTI") + encode("GRAPH.QUERY", "private") + encode("EXEC"))
	poll.Until(t, func() bool { return n.s.repl.link.Diverged() != "" }, "it has diverged")
	require.Equal(t, "replica_diverged: could not apply 'graph.query' and needs a full resynchronization", n.s.ailment())
	require.Contains(t, n.dial().do("PSYNC", fakeID, "1", "FAILOVER"), "has diverged")
	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	require.Empty(t, n.s.ailment())
	require.NotContains(t, c.infoText("replication"), fakeID)
	awaitRemoval(t, n.s.cfg.Path("dbfilename")+".diverged")
}

func TestDivergedReplicaSendsNoSnapshot(t *testing.T) {
	t.Parallel()
	p, n := newFakePrimary(t), startNode(t, false, "--repl-diskless-sync-delay", "3600")
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t, "k", "v"))
	poll.Until(t, n.s.repl.link.Up, "the link is up")

	waiting := n.dial()
	require.Equal(t, "+OK", waiting.do("REPLCONF", "capa", "eof"))
	waiting.send("PSYNC", "?", "-1")
	poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 1 }, "a replica waits for a snapshot")
	l.send(encode("SELECT", "0") + encode("LPUSH", "k", "x"))
	poll.Until(t, func() bool { return n.s.repl.link.Diverged() != "" }, "it has diverged")
	for _, request := range [][]string{{"PSYNC", "?", "-1"}, {"PSYNC", fakeID, "1000000"}, {"SYNC"}} {
		require.Contains(t, n.dial().do(request...), "NOMASTERLINK This replica has diverged")
	}
	poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 0 }, "the waiting replica is disconnected")
	require.Contains(t, n.dial().do("PSYNC", fakeID, "1"), "+CONTINUE") // the stream is the primary's

	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	require.Contains(t, n.dial().do("PSYNC", "?", "-1"), "+FULLRESYNC")
}

package server

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/replication/replica"
)

func TestLoweredReplTimeoutReachesReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, state := range []replica.State{replica.Handshake, replica.Sync, replica.Connected} {
		t.Run(state.String(), func(t *testing.T) {
			t.Parallel()
			n, p := startNode(t, false, "--repl-timeout", "3600"), newFakePrimary(t)
			c, l := n.follow(p), p.accept()
			switch state {
			case replica.Sync:
				l.handshake()
				l.send("+FULLRESYNC " + strings.Repeat("a", 40) + " 0\r\n$1000\r\nREDIS")
			case replica.Connected:
				l.handshake()
				l.full(0, dumpOf(t))
			}
			poll.Until(t, func() bool { return n.s.repl.link.State() == state }, "the replica waits")
			require.Equal(t, "+OK", c.do("CONFIG", "SET", "repl-timeout", "1"))
			p.accept() // fails unless the replica reconnects
		})
	}
}

func TestLoweredReplTimeoutReachesPrimary(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, diskless := range []string{"yes", "no"} {
		t.Run("diskless="+diskless, func(t *testing.T) {
			t.Parallel()
			n := startNode(t, false, "--repl-timeout", "3600", "--repl-diskless-sync", diskless, "--repl-diskless-sync-delay", "0", "--rdbcompression", "no")
			c := n.dial()
			n.attach() // online, and silent from now on
			require.Equal(t, "+OK", c.do("SET", "k", strings.Repeat("x", 4<<20)))
			n.asks("?", -1, "capa", "eof") // never reads its snapshot
			poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 2 }, "two replicas")
			require.Equal(t, "+OK", c.do("CONFIG", "SET", "repl-timeout", "1"))
			poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 0 }, "both time out")
		})
	}
}

func TestLimitToReplTimeoutFollowsConfig(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--repl-timeout", "3600")
	nc, peer := net.Pipe()
	defer peer.Close()
	defer time.AfterFunc(time.Minute, func() { peer.Close() }).Stop()
	defer n.s.repl.Timeout.Limit(nc)()
	require.Equal(t, "+OK", n.dial().do("CONFIG", "SET", "repl-timeout", "1"))
	_, err := nc.Write([]byte("x"))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
}

package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// A paused replica receives the stream without applying it, and applies all of it afterwards, even if the link has ended by then.
func TestPausedReplicaKeepsReceiving(t *testing.T) {
	t.Parallel()
	for _, ends := range []bool{false, true} {
		n, p := startNode(t, false), newFakePrimary(t)
		c := n.follow(p)
		l := p.accept()
		l.handshake()
		l.full(0, dumpOf(t))
		l.ack(0)
		require.Equal(t, "+OK", c.do("CLIENT", "PAUSE", "600000", "WRITE"))
		stream := strings.Repeat(encode("APPEND", "k", strings.Repeat("v", 10_000)), 200)
		l.send(stream)
		poll.Until(t, func() bool { return c.info("slave_read_repl_offset") == int64(len(stream)) }, "the whole stream")
		require.Equal(t, ":0", c.do("STRLEN", "k"))
		if ends {
			l.nc.Close()
		}
		require.Equal(t, "+OK", c.do("CLIENT", "UNPAUSE"))
		if ends {
			require.Equal(t, "PSYNC "+fakeID+" "+strconv.Itoa(len(stream)+1), p.accept().handshake())
		} else {
			l.send(encode("SET", "after", "1"))
			poll.Equal(t, `$"1"`, func() string { return c.do("GET", "after") }, "the next write")
		}
		require.Equal(t, ":2000000", c.do("STRLEN", "k"))
	}
}

// A primary that sends a payload with an EOF mark starts the stream only after an acknowledgement, also after SYNC.
func TestSyncFallbackAcknowledgesMarkedPayload(t *testing.T) {
	t.Parallel()
	n, p := startNode(t, false), newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.send("-NOPERM this user has no permissions to run the 'psync' command\r\n")
	line, err := l.in.ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "SYNC\r\n", line)
	l.send("$EOF:" + fakeID + "\r\n" + string(dumpOf(t, "k", "v")) + fakeID)
	l.ack(0)
}

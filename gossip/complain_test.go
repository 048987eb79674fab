package gossip

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// intruder connects to a node and sends it something.
type intruder func(t *testing.T, addr string) net.Conn

// says sends raw bytes.
func says(text string) intruder {
	return func(t *testing.T, addr string) net.Conn {
		conn, err := net.Dial("tcp", addr)
		require.NoError(t, err)
		_, err = conn.Write([]byte(text))
		require.NoError(t, err)
		return conn
	}
}

// sends holds the secret and sends frames, sealed in their order but for the times that each is written.
func sends(typ byte, body string, times int) intruder {
	return func(t *testing.T, addr string) net.Conn {
		m := startMesh(t, testName(9), "sesame")
		conn, s, err := m.connect(addr, controlLink, "")
		require.NoError(t, err)
		frame := s.write.seal(nil, typ, []byte(body))
		_, err = conn.Write([]byte(strings.Repeat(string(frame), times)))
		require.NoError(t, err)
		return conn
	}
}

// holds tries to get in with another secret.
func holds(secret string) intruder {
	return func(t *testing.T, addr string) net.Conn {
		_, _, err := startMesh(t, testName(9), secret).connect(addr, controlLink, "")
		require.Error(t, err)
		return nil
	}
}

// TestRefusedIsToldOnce: however often something comes that the bus does not take, the log hears of its cause once, and CLUSTER INFO
// counts all. The cluster goes on meanwhile.
func TestRefusedIsToldOnce(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, patient, func(c *Config) { c.Secret = "sesame" })
	const again = 3
	for _, c := range []struct {
		name  string
		does  intruder
		line  string
		field string
	}{
		{"another protocol", says("GET / HTTP/1.1\r\n\r\n"), "does not use this version", "connections"},
		{"a later version", says(strings.Replace(magic, "1", "2", 1)), "does not use this version", "connections"},
		{"a malformed hello", says(magic + strings.Repeat("\xff", clientHelloSize)), "malformed hello", "connections"},
		{"no secret", holds(""), "cluster-secret", "connections"},
		{"a wrong secret", holds("guess"), "cluster-secret", "connections"},
		{"a replayed frame", sends(frameMachine, "\xff", 2), "frame authentication failed", "messages"},
		{"a truncated message", sends(frameMachine, "\x03", 1), "malformed message", "messages"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := nodes[0]
			count := func() (many int) {
				for line := range strings.Lines(string(n.View().AppendInfo(nil, n.LinkStats()))) {
					_, _ = fmt.Sscanf(line, "total_cluster_refused_"+c.field+":%d", &many) // 0 is not shown
				}
				return many
			}
			before := count()
			for i := range again {
				if conn := c.does(t, net.JoinHostPort("127.0.0.1", fmt.Sprint(n.BusPort()))); conn != nil {
					defer conn.Close()
				}
				// The next connection has the same node ID, and would replace a link whose frames are still unread.
				poll.Until(t, func() bool { return count() > before+i }, "the count")
			}
			poll.Until(t, func() bool { return n.log.count(c.line) == 1 }, "a line")
		})
	}
	allOK(t, nodes)
}

// TestLaterVersionsAreSkipped: frames and messages of kinds that a newer node may send do not end the link.
func TestLaterVersionsAreSkipped(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, "older", patient)
	m := startMesh(t, testName(9), "")
	require.NoError(t, m.meet(net.JoinHostPort("127.0.0.1", fmt.Sprint(n.BusPort())), 1))
	poll.Until(t, func() bool { return m.control(n.id()) != nil }, "a link")
	l := m.control(n.id())
	require.NoError(t, l.send(200, []byte("later"), false))
	require.NoError(t, l.send(frameMachine, []byte{200, 1}, false))
	require.NoError(t, l.send(200, []byte("later"), false))
	poll.Until(t, func() bool { return n.Stats().DroppedUnknown == 2 }, "both frames")
	require.NoError(t, l.reason())
	require.Zero(t, n.Stats().DroppedHostile)
}

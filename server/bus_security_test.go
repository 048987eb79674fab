package server

import (
	"bytes"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// A primary takes writes and publishes while its cluster adopts a secret and then rotates it.
func TestSecretRotationByConfigSet(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startShardPair(t)
	p.awaitClusterInfo("cluster_bus_authentication:local")
	sent := 0
	subscribe := func() *testClient {
		poll.Until(t, func() bool { return len(p.s.bus.node.Links()) > 0 && len(r.s.bus.node.Links()) > 0 }, "a link")
		c := r.dial()
		c.do("SUBSCRIBE", "c")
		// A link whose peer acknowledges the subscription late is replaced, so wait until messages arrive.
		probe := r.dial()
		probe.do("SUBSCRIBE", "probe")
		poll.Until(t, func() bool {
			p.do("PUBLISH", "probe", "m")
			require.NoError(t, probe.nc.SetReadDeadline(time.Now().Add(20*time.Millisecond)))
			n, _ := probe.nc.Conn.Read(make([]byte, 1))
			return n > 0
		}, "a message")
		return c
	}
	subscriber := subscribe()
	set := func(pairs ...string) {
		for _, n := range []*restartable{p, r} {
			const burst = 200
			writer := p.dial()
			writer.raw(strings.Repeat(encode("INCR", "n")+encode("PUBLISH", "c", "m"), burst))
			require.Equal(t, "+OK", n.do(append([]string{"CONFIG", "SET"}, pairs...)...))
			for range burst {
				sent++
				require.Equal(t, ":"+strconv.Itoa(sent), writer.read())
				require.Equal(t, ":0", writer.read())
				require.Equal(t, `*[$"message" $"c" $"m"]`, subscriber.read())
			}
		}
	}
	awaitLinks := func() {
		p.awaitClusterInfo("cluster_bus_links_other_secret:0")
		r.awaitClusterInfo("cluster_bus_links_other_secret:0")
	}
	set("cluster-secret-alternate", "one")
	set("cluster-secret", "one", "cluster-secret-optional", "yes")
	p.awaitClusterInfo("cluster_bus_authentication:local")
	awaitLinks()
	set("cluster-secret-alternate", "", "cluster-secret-optional", "no")
	p.awaitClusterInfo("cluster_bus_authentication:secret")

	set("cluster-secret-alternate", "two")
	r.s.Close()
	r.start(t, "--cluster-secret", "two", "--cluster-secret-alternate", "one")
	subscriber = subscribe()
	set("cluster-secret", "two", "cluster-secret-alternate", "one")
	awaitLinks()
	set("cluster-secret-alternate", "")
	require.True(t, r.s.busReplica())
	synced(t, p.testNode, r.testNode)
}

// warningLog collects a node's log.
type warningLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *warningLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *warningLog) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

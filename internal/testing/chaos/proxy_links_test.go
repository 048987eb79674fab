//go:build oracle

package chaos

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestProxyBrokenLinks breaks all links between the proxies and the owners under load. Only a client with an unanswered
// command may notice.
func TestProxyBrokenLinks(t *testing.T) {
	testrun.Tier3(t)
	c := Start(t, Plan{Server: server(t), Primaries: 3, Replicas: 1, Timeout: 10 * time.Second, Synchronous: true, Proxy: true})
	l := c.startProxyLoad()
	defer l.stop()
	var idle []*testserver.Conn
	for _, n := range c.Nodes {
		conn, err := testserver.Dial(n.ProxyAddr())
		require.NoError(t, err)
		defer conn.Close()
		idle = append(idle, conn)
	}
	uses := 0
	useIdleClients := func() {
		uses++
		for i, conn := range idle {
			for _, k := range l.keys {
				_, err := conn.Do("SELECT", strconv.Itoa(k.db))
				require.NoError(t, err, "the idle client of %s", c.Nodes[i])
				v, err := conn.Do("INCR", fmt.Sprint(k.prefix, "idle", i))
				require.NoError(t, err, "the idle client of %s", c.Nodes[i])
				require.Equal(t, strconv.Itoa(uses), v.Str)
			}
		}
	}
	l.play(0, Scene{"the links break", func(c *Cluster, _ *Shard) {
		useIdleClients()
		for began := time.Now(); uses <= 6 || time.Since(began) < chaosTime(t, 0)/3; {
			breakLinks(t, c)
			l.awaitProgress()
			useIdleClients()
		}
	}})
	require.Empty(t, l.problems)
	require.NotEmpty(t, l.disruptions, "no link broke with a command in flight")
}

var linkLine = regexp.MustCompile(`(?m)^id=(\d+) .* flags=\w*L`)

// breakLinks closes the incoming links of all primaries, and waits until the proxies have noticed.
func breakLinks(t *testing.T, c *Cluster) {
	noticed := func() (sum int) {
		for _, n := range c.Nodes {
			count, err := strconv.Atoi(infoField(n.Do("INFO", "proxy").Str, "proxy_broken_links"))
			require.NoError(t, err)
			sum += count
		}
		return sum
	}
	want := noticed()
	for _, s := range c.Shards {
		n := s.Primary()
		links := linkLine.FindAllStringSubmatch(n.Do("CLIENT", "LIST").Str, -1)
		require.NotEmpty(t, links, "the links of %s", n)
		for _, link := range links {
			n.Do("CLIENT", "KILL", "ID", link[1])
			want++
		}
	}
	c.until("end of the links", func() string {
		if open := want - noticed(); open > 0 {
			return fmt.Sprint(open, " are open")
		}
		return ""
	})
}

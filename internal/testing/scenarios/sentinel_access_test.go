//go:build oracle

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// leastPrivilege is what the documentation of Redis grants to the user of a sentinel.
const leastPrivilege = "&__sentinel__:hello +multi +slaveof +ping +exec +subscribe +config|rewrite +role +publish +info " +
	"+client|setname +client|kill +script|kill"

func TestSentinelACL(t *testing.T) {
	inParallel(t, []string{testedSentinel, specSentinel}, func(t *testing.T, nodes string) {
		g := startGroup(t, nodes, 2, "--requirepass", "admin", "--masterauth", "admin")
		for _, n := range append([]*node{g.primary}, g.replicas...) {
			n.do(strings.Fields("ACL SETUSER watcher on >secret " + leastPrivilege)...)
		}
		leader := g.monitor([]string{testedSentinel, specSentinel, testedSentinel}, "requirepass operator",
			"user peer on >between allchannels +@all", "sentinel sentinel-user peer", "sentinel sentinel-pass between",
			"sentinel auth-user mymaster watcher", "sentinel auth-pass mymaster secret")
		_, err := testserver.Do(leader.Addr, "SENTINEL", "MASTERS")
		assert.ErrorContains(t, err, "NOAUTH")
		for _, s := range g.sentinels {
			s.until("two connections of the user peer", func() bool { return strings.Count(s.do("CLIENT", "LIST").Str, "user=peer") == 2 })
		}
		client := g.replicas[0].conn()
		g.killPrimary()
		g.awaitPrimary(g.replicas[0])
		_, err = client.Do("PING")
		assert.Error(t, err, "a failover disconnects the clients of the promoted replica")
		for _, r := range g.replicas {
			assert.Empty(t, r.do("ACL", "LOG").Elems)
		}
		assert.NotContains(t, leader.Log(), "secret")
	})
}

// TestSentinelSharedPassword has no sentinel-pass, so the sentinels authenticate to each other with requirepass.
func TestSentinelSharedPassword(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 1, "--requirepass", "nodes", "--masterauth", "nodes")
	leader := g.monitor([]string{testedSentinel, specSentinel}, "requirepass shared", "sentinel auth-pass mymaster nodes")
	leader.restart(testedSentinel) // from the rewritten file
	leader.awaitInstances(1, 1)
	g.killPrimary()
	g.awaitPrimary(g.replicas[0])
}

func TestSentinelWrongPasswordIsCorrected(t *testing.T) {
	t.Parallel()
	primary := start(t, binary(t, testedSentinel), "--requirepass", "right")
	s := startSentinel(t, testedSentinel, monitorLines(primary.port(), 2, "sentinel auth-pass mymaster wrong")...)
	s.set("down-after-milliseconds", "500")
	s.logs("+sdown master")
	s.set("auth-pass", "right")
	s.logs("-sdown master")
	s.awaitInstances(0, 0)
	assert.NotContains(t, s.Log(), "right")
}

// TestSentinelTLS monitors and announces only TLS ports. The plain ports are for the test.
func TestSentinelTLS(t *testing.T) {
	inParallel(t, []string{testedSentinel, specSentinel}, func(t *testing.T, leading string) {
		files, err := certgen.WriteFiles(t.TempDir())
		require.NoError(t, err)
		primary, replica := startTLSServer(t, "", files), startTLSServer(t, specSentinel, files)
		replica.replicate(t, primary)
		lines := []string{"tls-replication yes"}
		for pair := range slices.Chunk(files.Args(), 2) {
			lines = append(lines, fmt.Sprintf("%s %q", strings.TrimPrefix(pair[0], "--"), pair[1]))
		}
		var sentinels []sentinel
		var ports []string
		for i, kind := range []string{leading, testedSentinel, specSentinel} {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			ports = append(ports, strconv.Itoa(port))
			sentinels = append(sentinels, startSentinel(t, kind, append(monitorLines(primary.port, 3+i, lines...), "tls-port "+ports[i])...))
		}
		for i, s := range sentinels {
			s.awaitInstances(1, 2)
			assert.Contains(t, s.instances("SENTINELS"), ports[(i+1)%3])
		}
		primary.process.Crash()
		for _, s := range sentinels {
			s.set("down-after-milliseconds", "1000")
		}
		for _, s := range sentinels {
			s.logs("+switch-master mymaster 127.0.0.1 " + primary.port + " 127.0.0.1 " + replica.port)
		}
		replica.awaitInfo(t, "role:master")
	})
}

func TestSentinelHostnames(t *testing.T) {
	inParallel(t, []string{"yes", "no"}, func(t *testing.T, announce string) {
		host := map[string]string{"yes": "localhost", "no": "127.0.0.1"}[announce]
		g := startGroup(t, testedSentinel, 2, "--replica-announce-ip", "localhost")
		for i, kind := range []string{testedSentinel, specSentinel} {
			lines := monitorLines(g.primary.port(), 2+i, "sentinel resolve-hostnames yes", "sentinel announce-hostnames "+announce,
				"sentinel announce-ip localhost")
			lines[0] = strings.Replace(lines[0], "127.0.0.1", "localhost", 1)
			g.sentinels = append(g.sentinels, startSentinel(t, kind, lines...))
		}
		check := func() {
			for _, s := range g.sentinels {
				assert.Equal(t, host, s.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", groupName).Elems[0].Str, s.Binary.Name)
				replicas := s.instances("REPLICAS")
				assert.Len(t, replicas, 2)
				assert.Equal(t, "2", s.primary()["num-slaves"])
				for port, fields := range replicas {
					assert.Equal(t, host+":"+port, fields["name"], s.Binary.Name)
					assert.Equal(t, host, fields["ip"], s.Binary.Name)
				}
				for _, fields := range s.instances("SENTINELS") {
					assert.Equal(t, host, fields["ip"], s.Binary.Name)
				}
			}
		}
		for _, s := range g.sentinels {
			s.awaitInstances(2, 1)
		}
		check()
		g.killPrimary()
		g.awaitPrimary(g.replicas[0])
		check()
		assert.Equal(t, host, g.replicas[1].info("master_host"))
	})
}

// TestSentinelAnnouncedAddress reads the hello messages on the primary.
func TestSentinelAnnouncedAddress(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 0)
	s := g.monitorAlone()
	c := g.primary.conn()
	_, err := c.Do("SUBSCRIBE", helloChannel)
	require.NoError(t, err)
	id := s.id()
	awaitHello := func(host, port string) {
		want := fmt.Sprintf("%s,%s,%s,0,mymaster,127.0.0.1,%s,0", host, port, id, g.primary.port())
		s.until("hello "+want, func() bool {
			v, err := c.Receive()
			require.NoError(t, err)
			return v.Elems[2].Str == want
		})
	}
	awaitHello("127.0.0.1", s.port())
	s.do("SENTINEL", "CONFIG", "SET", "announce-ip", "127.0.0.2", "announce-port", "1234")
	awaitHello("127.0.0.2", "1234")
	for _, link := range []string{"cmd", "pubsub"} {
		assert.Contains(t, g.primary.do("CLIENT", "LIST").Str, " name=sentinel-"+id[:8]+"-"+link+" ")
	}
}

//go:build release

package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// startMixedProxies starts a cluster in which a primary, and the replica of another one, run release 0.3.0, which has no
// links. The load has clients on all nodes, so each release is a proxy and an owner for the other.
func startMixedProxies(t *testing.T, timeout time.Duration) *Cluster {
	t.Parallel()
	dir := os.Getenv("RELEASES")
	require.NotEmpty(t, dir, "run .ci/release, which builds the released servers and sets RELEASES")
	old := testserver.Binary{Name: "9836570", Path: filepath.Join(dir, "9836570", "clusternode")}
	current, err := testserver.Ours()
	require.NoError(t, err)
	c := Start(t, Plan{
		Server: current, Releases: map[string]testserver.Binary{"a1": old, "b2": old},
		Primaries: 3, Replicas: 1, Timeout: timeout, Synchronous: true, Proxy: true,
	})
	for i, s := range c.Shards[:2] {
		c.MigrateSlot(slots.OfDatabase(1+i), s)
		c.AwaitWhole()
	}
	return c
}

// TestMixedProxyPlanned checks that failovers and migrations between the releases cause no error and no disconnect.
func TestMixedProxyPlanned(t *testing.T) {
	testrun.Tier3(t)
	l := startMixedProxies(t, 10*time.Second).startProxyLoad()
	l.play(0, l.plannedScenes()...)
	require.Empty(t, l.problems)
	require.Empty(t, l.disruptions)
}

// TestMixedProxyFaults kills an owner of each release, and a replica of the other release replaces it.
func TestMixedProxyFaults(t *testing.T) {
	testrun.Tier3(t)
	c := startMixedProxies(t, 3*time.Second)
	for shard := range 2 {
		l := c.startProxyLoad()
		l.play(shard, Scene{"the primary crashes", func(_ *Cluster, s *Shard) {
			old := s.Primary()
			old.Kill()
			s.AwaitFailover(old)
			l.awaitProgress()
			old.Restart()
		}})
		require.Empty(t, l.problems)
	}
}

// TestMixedProxyClients checks that PUBSUB and CLIENT include the clients of an old node, or say that they cannot.
func TestMixedProxyClients(t *testing.T) {
	c := startMixedProxies(t, 10*time.Second)
	old, current := c.Nodes[0], c.Nodes[2]
	connect := func(n *Node) (do func(command string) reply) {
		conn, err := testserver.Dial(n.ProxyAddr())
		require.NoError(t, err)
		t.Cleanup(func() { conn.Close() })
		return func(command string) reply {
			v, err := conn.Do(strings.Fields(command)...)
			require.NoError(t, err, command)
			return v
		}
	}
	admin, onOld, onCurrent := connect(current), connect(old), connect(current)
	id := onCurrent("CLIENT ID").Str
	for _, do := range []func(string) reply{onOld, onCurrent} {
		do("CLIENT SETNAME app")
		do("DBSIZE") // opens backends
		do("SUBSCRIBE news")
	}
	require.Equal(t, `*[$"news" :2]`, admin("PUBSUB NUMSUB news").String())
	require.Regexp(t, `^id=`+id+` .*\nid=0 .*\n$`, admin("CLIENT LIST NAME app").Str)
	onOld("PSUBSCRIBE n*")
	require.Equal(t, "1", admin("PUBSUB NUMPAT").Str)
	onCurrent("PSUBSCRIBE n*")
	for _, command := range []string{"PUBSUB NUMPAT", "CLIENT KILL NAME app", "CLIENT KILL ID 1", "CLIENT UNBLOCK " + id} {
		require.Contains(t, admin(command).Str, "Upgrade it", command)
	}
	require.Equal(t, "1", admin("CLIENT KILL ID "+id).Str)
}

//go:build oracle

package scenarios

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestLocal runs `clusternode local` as it is by default, three primaries with a replica each, fills it by redis-cli, reads
// from the replicas, and finds the data again after a restart.
func TestLocal(t *testing.T) {
	t.Parallel()
	bin := binary(t, ours)
	port, err := testserver.FreePorts(6)
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{Verb: "local", Port: port, Dir: t.TempDir()})
	nodes := localNodes(t, s, port)

	const keys = 60
	for i := range keys {
		require.Contains(t, clusterCli(t, port+i%6, "SET", localKey(i), strconv.Itoa(i)), "OK")
	}
	before := readByReplicas(t, nodes, keys)
	for i := range keys {
		require.Equal(t, strconv.Itoa(i), before[localKey(i)])
	}

	require.NoError(t, s.Stop(patience))
	require.NoError(t, s.Restart())
	nodes = localNodes(t, s, port)
	require.Equal(t, before, readByReplicas(t, nodes, keys))
}

func localKey(i int) string { return "key:" + strconv.Itoa(i) }

// localNodes waits until the six nodes are one cluster whose three replicas have their data.
func localNodes(t *testing.T, s *testserver.Server, port int) []*node {
	var nodes []*node
	var addrs []string
	for i := range 6 {
		own := *s
		own.Port, own.Addr = port+i, fmt.Sprintf("127.0.0.1:%d", port+i)
		nodes = append(nodes, &node{t: t, Server: &own})
		addrs = append(addrs, own.Addr)
	}
	require.NoError(t, testserver.AwaitAddrs(addrs, 6))
	for _, n := range nodes[:3] {
		n.await("role", "master")
		n.await("connected_slaves", "1")
	}
	for _, n := range nodes[3:] {
		n.await("role", "slave")
		n.linked()
	}
	return nodes
}

// clusterCli runs redis-cli, which follows redirections.
func clusterCli(t *testing.T, port int, args ...string) string {
	tools := testserver.Tools("redis-cli")
	require.NotEmpty(t, tools, "redis-cli neither in $ORACLES nor in PATH")
	out, err := exec.Command(tools[0], append([]string{"-c", "-p", strconv.Itoa(port)}, args...)...).CombinedOutput()
	require.NoError(t, err, "redis-cli %q: %s", args, out)
	return string(out)
}

// readByReplicas reads each key where a replica serves it; a replica that does not have the slot says who has.
func readByReplicas(t *testing.T, nodes []*node, keys int) map[string]string {
	found := map[string]string{}
	for _, n := range nodes[3:] {
		for _, p := range nodes[:3] {
			if n.info("master_port") == p.port() {
				n.caughtUp(p)
			}
		}
		c := n.conn()
		_, err := c.Do("READONLY")
		require.NoError(t, err)
		for i := range keys {
			v, err := c.Do("GET", localKey(i))
			require.NoError(t, err)
			if strings.HasPrefix(v.Str, "MOVED ") {
				continue
			}
			require.NotContains(t, found, localKey(i), "two replicas serve it")
			found[localKey(i)] = v.Str
		}
	}
	require.Len(t, found, keys)
	return found
}

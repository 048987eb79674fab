package compat

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// clusterNodes names the directories of a recorded cluster: a shard with two nodes and a shard with one.
var clusterNodes = []string{"primary", "replica", "single"}

func isSynchronous(dir string) bool { return strings.HasSuffix(dir, "-sync-aof") }

// clusterArgs returns the directives of the cluster that is recorded in dir.
func clusterArgs(dir string) []string {
	args := []string{"--cluster-enabled", "yes", "--cluster-node-timeout", "4000", "--cluster-databases", "4", "--repl-diskless-sync-delay", "0"}
	if isSynchronous(dir) {
		args = append(args, "--cluster-durability", "sync", "--appendonly", "yes", "--appendfsync", "always")
	}
	return args
}

// inSync reports whether the node is a primary that replicates synchronously to one replica.
func inSync(t *testing.T, s *testserver.Server) bool {
	return info(t, s, "role") == "master" && info(t, s, "cluster_durability") == "sync" && info(t, s, "in_sync_replicas") == "1"
}

// awaitReplication waits until one of two nodes replicates the other, and returns the primary first.
func awaitReplication(t *testing.T, a, b *testserver.Server, synchronous bool) (primary, replica *testserver.Server) {
	poll.Until(t, func() bool {
		a, b = b, a
		return info(t, b, "master_link_status") == "up" && info(t, a, "master_repl_offset") == info(t, b, "master_repl_offset") &&
			(!synchronous || inSync(t, a))
	}, "replication")
	return a, b
}

var ownAddress = regexp.MustCompile(`(:\d+@\d+),\S* myself`)

// assignPorts gives the recorded nodes new ports in all their nodes.conf files.
func assignPorts(t *testing.T, dir string, names []string) []int {
	ports := freePorts(t, len(names))
	var addresses []string
	for i, name := range names {
		old := ownAddress.FindStringSubmatch(readFile(t, filepath.Join(dir, name, "nodes.conf")))[1]
		addresses = append(addresses, old, fmt.Sprintf(":%d@%d", ports[i], ports[i]+10000))
	}
	for _, name := range names {
		conf := filepath.Join(dir, name, "nodes.conf")
		writeFile(t, conf, strings.NewReplacer(addresses...).Replace(readFile(t, conf)))
	}
	return ports
}

// loadCluster restarts a whole cluster from the directories of its nodes, on new ports.
func loadCluster(t *testing.T, bin testserver.Binary, dir, want string) {
	var nodes []*testserver.Server
	for i, port := range assignPorts(t, dir, clusterNodes) {
		nodes = append(nodes, testserver.Start(t, bin, testserver.Options{Dir: filepath.Join(dir, clusterNodes[i]), Port: port, Args: clusterArgs(dir)}))
	}
	require.NoError(t, testserver.AwaitCluster(nodes, len(nodes)))
	primary, replica := awaitReplication(t, nodes[0], nodes[1], isSynchronous(dir))
	for tag, s := range map[string]*testserver.Server{"{b}": primary, "{a}": nodes[2]} {
		poll.Until(t, func() bool {
			_, err := s.Do("DEL", tag+"missing")
			return err == nil
		}, s.Addr+" to accept writes")
	}
	require.Equal(t, want, content(t, primary, nodes[2]))
	keys := func(s *testserver.Server) []string {
		return slices.Sorted(slices.Values(texts(do(t, s, "KEYS", "*"))))
	}
	require.Equal(t, keys(primary), keys(replica))
}

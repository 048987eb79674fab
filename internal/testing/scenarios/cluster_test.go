//go:build oracle

package scenarios

import (
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestClusterReplicate makes a node of a cluster the replica of another: the data comes, READONLY opens it for reading, and
// without READONLY or for a write a client is sent to the primary.
func TestClusterReplicate(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		args := append([]string{"--cluster-enabled", "yes", "--cluster-node-timeout", "5000"}, directives...)
		primary := &node{t: t, Server: testserver.Start(t, bin, testserver.Options{Args: args})}
		replica := &node{t: t, Server: testserver.Start(t, bin, testserver.Options{Args: args})}
		require.NoError(t, testserver.Form(testserver.Shards(1), primary, replica))
		fill(t, primary, mixed{keys: 500})
		require.Equal(t, "ERR REPLICAOF not allowed in cluster mode.", replica.text("REPLICAOF", "127.0.0.1", primary.port()))

		id := primary.do("CLUSTER", "MYID").Str
		replica.until("replica by CLUSTER REPLICATE", func() bool { return replica.text("CLUSTER", "REPLICATE", id) == "OK" })
		same(primary, replica)
		require.Equal(t, "slave", replica.info("role"))
		require.Contains(t, replica.do("CLUSTER", "NODES").Str, "myself,slave "+id)
		// redis-cli knows this error by its text: the source of a move is a replica by then if that was its last slot.
		require.Equal(t, "ERR Please use SETSLOT only with masters.", replica.text("CLUSTER", "SETSLOT", "0", "NODE", id))
		primary.until("replica in CLUSTER NODES", func() bool { return strings.Contains(primary.do("CLUSTER", "NODES").Str, "slave "+id) })

		primary.do("SET", "fresh", "write")
		replica.caughtUp(primary)
		moved := "MOVED " + primary.do("CLUSTER", "KEYSLOT", "fresh").Str + " " + primary.Addr
		require.Equal(t, moved, replica.text("GET", "fresh"))
		c := replica.conn()
		for _, step := range [][2]string{
			{"READONLY", "OK"}, {"GET fresh", "write"}, {"SET fresh again", moved}, {"MULTI", "OK"}, {"GET fresh", "QUEUED"}, {"EXEC", ""},
			{"READWRITE", "OK"}, {"GET fresh", moved}, {"PING", "PONG"},
		} {
			v, err := c.Do(strings.Fields(step[0])...)
			require.NoError(t, err)
			require.Equal(t, step[1], v.Str, step[0])
		}

		w := primary.writing(func(i int64) []string { return []string{"RPUSH", "list", strconv.FormatInt(i, 10)} })
		w.goesOn(20)
		replica.Crash()
		w.goesOn(20)
		require.NoError(t, replica.Restart()) // it knows from its nodes.conf whose replica it is
		w.goesOn(20)
		w.stop()
		same(primary, replica)
	})
}

// TestStopsWithItsReplica: a primary that is told to stop waits for its replica to take over only while there is one.
func TestStopsWithItsReplica(t *testing.T) {
	t.Parallel()
	primary, replica := shard(t, "60000")
	replica.halt()
	require.NoError(t, primary.Signal(syscall.SIGTERM))
	primary.untilQuietly("the request to take over", func() bool { return strings.Contains(primary.Log(), "to take over") })
	replica.Crash()
	select {
	case <-primary.Exited():
	case <-time.After(time.Minute):
		require.Fail(t, "it waits for who is gone", primary.Log())
	}
}

// TestCliCreatesReplicas has redis-cli make a cluster of six nodes with a replica for each primary, as its tutorial does.
func TestCliCreatesReplicas(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := testserver.StartNodes(t, bin, 6, directives...)
		args := []string{"--cluster", "create"}
		var nodes []*node
		for _, s := range servers {
			args = append(args, s.Addr)
			nodes = append(nodes, &node{t: t, Server: s})
		}
		out := nodes[0].cli(append(args, "--cluster-replicas", "1", "--cluster-yes")...)
		require.Contains(t, out, "[OK] All 16384 slots covered.")
		require.NoError(t, testserver.AwaitCluster(servers, 6))
		for i := range 60 {
			require.Contains(t, clusterCli(t, nodes[i%6].Port, "SET", localKey(i), strconv.Itoa(i)), "OK")
		}
		byPort := map[string]*node{}
		for _, n := range nodes {
			byPort[n.port()] = n
		}
		replicas := 0
		for _, n := range nodes {
			if n.info("role") != "slave" {
				n.await("connected_slaves", "1")
				continue
			}
			replicas++
			n.linked()
			same(byPort[n.info("master_port")], n)
		}
		require.Equal(t, 3, replicas)
		for _, n := range nodes {
			n.until("agreement that redis-cli finds", func() bool {
				return !strings.Contains(n.cliWhatever("--cluster", "check", n.Addr), "[ERR]")
			})
		}
	})
}

// TestCliFixesWithoutAPrimary has redis-cli give the slots of a primary that is gone for good to the others: it takes each from
// the old owner and claims it between MULTI and EXEC.
func TestCliFixesWithoutAPrimary(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := testserver.StartNodes(t, bin, 3, directives...)
		var nodes []*node
		for _, s := range servers {
			nodes = append(nodes, &node{t: t, Server: s})
		}
		require.NoError(t, testserver.Form(testserver.SplitAt(8001, 15884), nodes...))
		nodes[2].Crash()
		for _, n := range nodes[:2] {
			n.until("failure of the third", func() bool { return strings.Contains(n.do("CLUSTER", "NODES").Str, "master,fail ") })
		}
		out := nodes[0].cliWhatever("--cluster", "fix", nodes[0].Addr, "--cluster-fix-with-unreachable-masters", "--cluster-yes")
		for _, n := range nodes[:2] {
			n.untilQuietly("end of the failure", func() bool { return strings.Contains(n.do("CLUSTER", "INFO").Str, "cluster_state:ok") })
		}
		require.NotContains(t, out, "ERR ")
	})
}

// TestReturnsWithAnOldFile: a primary is killed and starts again at once, with a dump file from before the last failovers. Its replica has
// all that was acknowledged, and takes over.
func TestReturnsWithAnOldFile(t *testing.T) {
	t.Parallel()
	primary, replica := shard(t, "5000")
	primary.save()
	for range 2 {
		replica.do("CLUSTER", "FAILOVER")
		replica.await("role", "master")
		primary.await("master_link_status", "up")
		primary, replica = replica, primary
	}
	for i := range 50 {
		primary.do("SET", "{b}"+strconv.Itoa(i), "v")
	}
	replica.caughtUp(primary)
	primary.Crash()
	require.NoError(t, primary.Restart())
	primary.await("role", "slave")
	primary.await("master_link_status", "up")
	require.Equal(t, "51", replica.text("DBSIZE"))
	require.Equal(t, "51", primary.text("DBSIZE"))
}

// TestShutdownAbortedInAHandover: the replica that shall take over does not answer, and the admin changes his mind.
func TestShutdownAbortedInAHandover(t *testing.T) {
	t.Parallel()
	primary, replica := shard(t, "5000")
	replica.halt()
	require.NoError(t, primary.Signal(syscall.SIGTERM))
	primary.untilQuietly("the request to take over", func() bool { return strings.Contains(primary.Log(), "to take over") })
	primary.do("SHUTDOWN", "ABORT")
	primary.logs("Shutdown manually aborted.")
	replica.resume()
	primary.until("an owner that serves", func() bool {
		return primary.text("SET", "b", "x") == "OK" || replica.text("SET", "b", "x") == "OK"
	})
}

func TestShutdownFailover(t *testing.T) {
	t.Parallel()
	primary, replica := shard(t, "60000")
	primary.do("CONFIG", "SET", "auto-failover-on-shutdown", "no", "shutdown-on-sigterm", "safe failover")
	require.Contains(t, primary.text("SHUTDOWN", "SAFE"), "Errors trying to SHUTDOWN")
	require.NoError(t, primary.Signal(syscall.SIGTERM))
	replica.await("role", "master")
	primary.untilQuietly("the exit", func() bool { return strings.Contains(primary.Log(), "ready to exit") })
	require.Contains(t, primary.Log(), "Successful partial resynchronization", "its files need the new replication ID")
}

// The last shard of a cluster that is being stopped does not wait for an election, which would take until a timeout.
func TestShutdownWithoutVoters(t *testing.T) {
	t.Parallel()
	primary, _, others := shardAmong(t, "600000")
	for _, other := range others {
		other.Crash()
	}
	require.NoError(t, primary.Stop(testserver.DefaultTimeout))
	require.Contains(t, primary.Log(), "Timed out waiting for a replica to be promoted.")
}

// shard starts a cluster of three primaries and returns the one that has the key b, with its replica.
func shard(t *testing.T, timeout string) (primary, replica *node) {
	primary, replica, _ = shardAmong(t, timeout)
	return primary, replica
}

// shardAmong also returns the other primaries.
func shardAmong(t *testing.T, timeout string) (primary, replica *node, others []*testserver.Server) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	args := append([]string{"--cluster-node-timeout", timeout}, directives...)
	primaries := testserver.StartCluster(t, bin, 3, args...)
	primary = &node{t: t, Server: primaries[0]}
	replica = &node{t: t, Server: testserver.StartNodes(t, bin, 1, args...)[0]}
	require.NoError(t, testserver.StartReplication(replica, primary))
	primary.do("SET", "b", "in slot 3300")
	has := regexp.MustCompile(`\$"replica" \$"replication-offset" :[1-9]`)
	primary.until("offset of the replica", func() bool { return has.MatchString(primary.do("CLUSTER", "SHARDS").String()) })
	primary.awaitSuccessor()
	return primary, replica, primaries[1:]
}

// awaitSuccessor waits until a synchronous primary has confirmed a set with its only replica.
func (n *node) awaitSuccessor() {
	if n.info("cluster_durability") != "" {
		n.await("in_sync_replicas", "1")
		n.await("in_sync_waiting", "0")
	}
}

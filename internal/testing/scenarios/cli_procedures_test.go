//go:build oracle

package scenarios

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// cliCluster is a cluster with default settings that only redis-cli manages.
type cliCluster struct {
	t       *testing.T
	members []*node
	spares  []*node
}

// cliKeys are all in slot 3300.
const cliKeys = 20

// createWithCli makes three shards with a replica each, and imports the keys.
func createWithCli(t *testing.T, spares int) *cliCluster {
	c, args := &cliCluster{t: t}, []string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}
	create := []string{"create", "--cluster-replicas", "1"}
	for i := range 6 + spares {
		options := testserver.Options{Args: args, DefaultSave: true}
		n := &node{t: t, Server: testserver.Start(t, binary(t, ours), options)}
		if i < 6 {
			c.members, create = append(c.members, n), slices.Insert(create, 1+i, n.Addr)
		} else {
			c.spares = append(c.spares, n)
		}
	}
	c.run(create...)
	for _, primary := range c.members[:3] {
		primary.until("an in-sync replica", func() bool {
			return strings.Contains(primary.do("INFO", "replication").Str, "in_sync_replicas:1")
		})
	}
	source := start(t, binary(t, ours))
	for i := range cliKeys {
		source.do("SET", "{b}"+strconv.Itoa(i), "value")
	}
	c.settle()
	c.run("import", c.members[0].Addr, "--cluster-from", source.Addr, "--cluster-copy")
	return c
}

func (c *cliCluster) run(args ...string) string {
	c.t.Helper()
	return c.members[0].cli(slices.Concat([]string{"--cluster"}, args, []string{"--cluster-yes"})...)
}

// settle waits until all members know each other and agree on the slots.
func (c *cliCluster) settle() {
	c.t.Helper()
	require.NoError(c.t, testserver.AwaitCluster(c.members, len(c.members)))
	entry := c.members[0]
	entry.until("a successful check", func() bool {
		_, err := entry.runCli("--cluster", "check", entry.Addr)
		return err == nil
	})
}

func (c *cliCluster) requireKeys() {
	c.t.Helper()
	c.settle()
	require.Contains(c.t, c.run("info", c.members[0].Addr), "[OK] "+strconv.Itoa(cliKeys)+" keys in")
	require.Equal(c.t, "value\n", clusterCli(c.t, c.members[0].Port, "GET", "{b}0"))
}

// addReplica returns as soon as the replica's link is up, which is all that a script for Redis can wait for.
func (c *cliCluster) addReplica(primary *node) *node {
	added := c.spares[0]
	c.run("add-node", added.Addr, primary.Addr, "--cluster-slave", "--cluster-master-id", myID(primary))
	c.members, c.spares = append(c.members, added), c.spares[1:]
	added.linked()
	return added
}

func myID(n *node) string { return n.do("CLUSTER", "MYID").Str }

func TestCliReplacesNodes(t *testing.T) {
	t.Parallel()
	c := createWithCli(t, 1)
	old := c.members[0]
	replacement := c.addReplica(old)
	replacement.do("CLUSTER", "FAILOVER")
	replacement.await("role", "master")
	old.await("role", "slave")
	c.requireKeys()
	for _, n := range c.members {
		n.until("the old primary's new role", func() bool {
			return strings.Count(n.do("CLUSTER", "NODES").Str, "slave "+myID(replacement)) == 2
		})
	}
	c.run("del-node", replacement.Addr, myID(old))
	c.members = c.members[1:]
	c.requireKeys()
	c.run("backup", replacement.Addr, t.TempDir())
	require.Contains(t, c.run("call", replacement.Addr, "DBSIZE"), replacement.Addr+": "+strconv.Itoa(cliKeys))
}

// Each case is a state in which an interrupted script can leave a slot.
func TestCliFixesOpenSlots(t *testing.T) {
	t.Parallel()
	c := createWithCli(t, 0)
	for _, steps := range []string{
		"importing", "migrating", "importing migrating some", "importing migrating some target-stable",
		"importing migrating some source-stable", "importing migrating all node",
	} {
		source, target := c.members[0], c.members[1]
		if source.number("DBSIZE") == 0 {
			source, target = target, source
		}
		migrate := func(count string) {
			args := []string{"MIGRATE", "127.0.0.1", target.port(), "", "0", "60000", "KEYS"}
			for _, key := range source.do("CLUSTER", "GETKEYSINSLOT", "3300", count).Elems {
				args = append(args, key.Str)
			}
			source.do(args...)
		}
		for step := range strings.FieldsSeq(steps) {
			map[string]func(){
				"importing":     func() { target.do("CLUSTER", "SETSLOT", "3300", "IMPORTING", myID(source)) },
				"migrating":     func() { source.do("CLUSTER", "SETSLOT", "3300", "MIGRATING", myID(target)) },
				"some":          func() { migrate("5") },
				"all":           func() { migrate("100") },
				"target-stable": func() { target.do("CLUSTER", "SETSLOT", "3300", "STABLE") },
				"source-stable": func() { source.do("CLUSTER", "SETSLOT", "3300", "STABLE") },
				"node":          func() { target.do("CLUSTER", "SETSLOT", "3300", "NODE", myID(target)) },
			}[step]()
		}
		t.Log(steps, c.run("fix", source.Addr))
		c.requireKeys()
	}
}

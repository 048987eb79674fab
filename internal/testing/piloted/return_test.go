//go:build integration

package piloted

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/kubehook"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const oneShard = "--cluster-shards 1 --cluster-replicas 2 "

func (n *node) loseDisk() {
	n.Crash()
	require.NoError(n.t, os.RemoveAll(n.Dir))
	require.NoError(n.t, os.Mkdir(n.Dir, 0o755))
	require.NoError(n.t, n.Restart())
}

// The nodes have a configuration like that of the Helm chart, which gains a file once the cluster has formed.
func TestEmptiedClusterWaitsForTheOperator(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	g := newGroup(t, oneShard+"--include "+filepath.Join(dir, "formed.con[f]")).add(3)
	settle(t, 1, g.nodes...)
	require.NoError(t, os.WriteFile(filepath.Join(dir, kubehook.FormedKey), []byte(kubehook.FormedConfig), 0o400))
	for _, n := range g.nodes {
		n.Crash()
	}
	for _, n := range g.nodes {
		n.loseDisk()
	}
	for _, n := range g.nodes {
		poll.Contains(t, "as no node has cluster-autopilot yes", func() string { return n.status("waits-for") })
		require.Contains(t, n.probe("/readyz"), "503")
	}
	first := g.nodes[0]
	first.tool("call", "--one-node", "CONFIG", "SET", "cluster-autopilot", "once")
	settle(t, 1, g.nodes...)
	poll.Contains(t, "join", func() string { return first.do("CONFIG GET cluster-autopilot").String() })
}

func TestEmptiedNodeTakesItsPlace(t *testing.T) {
	t.Parallel()
	g := newGroup(t, oneShard+"--cluster-durability sync").add(3)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	n := g.withRole("master")
	old := n.id()
	n.loseDisk()
	poll.Contains(t, "200 ok", func() string { return n.probe("/readyz") })
	require.Equal(t, strconv.Itoa(keys), n.do("DBSIZE").Str, "it is ready only with the data")
	settle(t, 1, g.nodes...)
	require.NotEqual(t, old, n.id())
	require.Equal(t, strconv.Itoa(keys), n.do("DBSIZE").Str)
	n.verify()
}

func TestRebuiltNodeServesAfterItsNameWasRemoved(t *testing.T) {
	t.Parallel()
	g := newGroup(t, "--cluster-shards 2 --cluster-replicas 1").add(4)
	settle(t, 2, g.nodes...)
	g.nodes[0].fill()
	for _, n := range g.nodes {
		poll.Contains(t, "true", func() string { return strconv.FormatBool(n.reply("DBSIZE") != "0") })
	}
	n := g.withRole("slave")
	name, other := n.info("cluster_autopilot_node_name"), g.without(n)[0]
	other.do("CLUSTER AUTOPILOT SCALE REMOVE " + name)
	n.loseDisk()
	poll.Contains(t, "slave", func() string { return n.info("role") })
}

// forget removes a node that does not answer, as the autopilot would after an hour. A spare takes its vote.
func (g *group) forget(n *node, id string) {
	// The others may notice the failure early. A node that is back within its timeout counts as removed on purpose.
	absent := time.After(1500 * time.Millisecond)
	defer func() { <-absent }()
	other := g.without(n)[0]
	poll.Contains(g.t, "OK", func() string {
		for line := range strings.Lines(other.reply("CLUSTER NODES")) {
			if strings.HasPrefix(line, id) && (!strings.Contains(line, ",fail ") || strings.Contains(line, "0-16383")) {
				return line
			}
		}
		other.reply("CLUSTER VOTERS REMOVE " + id) // fails if it has no vote
		return other.reply("CLUSTER FORGET " + id)
	})
	settle(g.t, 1, g.without(n)...)
}

func TestForgottenNodeKeepsItsFilesAndRejoins(t *testing.T) {
	testrun.Tier3(t)
	for _, c := range []struct {
		name, role, directives string
		restarts               bool
	}{
		{"restarted primary", "master", "--appendonly yes --cluster-durability sync", true},
		{"suspended primary", "master", "--save 3600 1", false},
		{"restarted replica", "slave", "--appendonly yes", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			g := newGroup(t, oneShard+c.directives).add(3)
			settle(t, 1, g.nodes...)
			settle(t, 1, g.add(1).nodes...)
			g.nodes[0].fill()
			for _, n := range g.nodes[:3] {
				poll.Contains(t, "keys=40,", func() string { return n.info("db0") })
			}
			n := g.withRole(c.role)
			old := n.id()
			if c.restarts {
				n.do("BGREWRITEAOF")
				poll.Contains(t, "00", func() string { return n.info("aof_rewrite_scheduled") + n.info("aof_rewrite_in_progress") })
				n.Crash()
				g.forget(n, old)
				require.NoError(t, n.Restart())
			} else {
				require.NoError(t, n.Signal(syscall.SIGSTOP))
				g.forget(n, old)
				require.NoError(t, n.Signal(syscall.SIGCONT))
			}
			settle(t, 1, g.nodes...)
			require.NotEqual(t, old, n.id())
			require.Equal(t, "0", n.do("DBSIZE").Str, "it is a spare")

			kept := filepath.Join(n.Dir, "forgotten-"+old)
			require.Contains(t, n.info("retained_files_dirs"), filepath.Base(kept))
			if c.restarts {
				poll.Until(t, func() bool {
					// it is replaced when the verdict is known
					set, _ := os.ReadFile(filepath.Join(kept, "retained.json"))
					return strings.Contains(string(set), `"verdict":"redundant"`)
				})
				require.NotContains(t, n.do("INFO health").Str, "data_retained")
			}
			conf, err := os.ReadFile(filepath.Join(kept, "nodes.conf"))
			require.NoError(t, err)
			require.Contains(t, string(conf), old)
			args := map[bool][]string{true: {"--appendonly", "yes"}}[c.restarts]
			reader := &node{t: t, Server: testserver.Start(t, n.Binary, testserver.Options{Dir: kept, Args: args})}
			reader.verify()

			g.nodes[0].do("CLUSTER AUTOPILOT SCALE REPLICAS 3")
			poll.Contains(t, "keys=40,", func() string { return n.info("db0") })
			n.verify()
		})
	}
}

// Its AOF has commands, like that of a node whose slots were migrated.
func TestForgottenNodeWithoutKeysRetainsNothing(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	g := newGroup(t, oneShard+"--appendonly yes --cluster-durability sync").add(3)
	settle(t, 1, g.nodes...)
	settle(t, 1, g.add(1).nodes...)
	g.nodes[0].fill()
	n := g.withRole("master")
	n.do("FLUSHALL")
	old := n.id()
	n.Crash()
	g.forget(n, old)
	require.NoError(t, n.Restart())
	settle(t, 1, g.nodes...)
	require.DirExists(t, filepath.Join(n.Dir, "forgotten-"+old))
	require.NotContains(t, n.do("INFO persistence").Str, "retained")
}

func TestRemovedNodeStaysOutUntilItRestarts(t *testing.T) {
	t.Parallel()
	g := newGroup(t, oneShard+"--cluster-node-timeout 15000").add(3) // a slow node must not count as absent
	settle(t, 1, g.nodes...)
	settle(t, 1, g.add(2).nodes...)
	first, forgotten, reset := g.nodes[0], g.nodes[3], g.nodes[4]
	ids := []string{forgotten.id(), reset.id()}
	reset.do("CLUSTER RESET HARD") // as del-node does
	for _, id := range ids {
		first.do("CLUSTER FORGET " + id)
	}
	settle(t, 1, g.nodes[:3]...)
	for _, n := range g.nodes[3:] {
		poll.Contains(t, "an operator has removed it", func() string { return n.status("waits-for") })
		require.Equal(t, "503 cluster: this node was removed from the cluster", n.probe("/readyz"))
	}

	forgotten.Crash()
	require.NoError(t, forgotten.Restart())
	settle(t, 1, g.nodes[:4]...) // the other has had as long to rejoin
	require.NotEqual(t, ids[0], forgotten.id())
	reset.Crash()
	require.NoError(t, reset.Restart())
	settle(t, 1, g.nodes...)

	first.do("CLUSTER FORGET " + reset.id())
	settle(t, 1, g.nodes[:4]...)
	reset.do(strings.Join(reset.advised("(CLUSTER MEET)"), " ") + " 127.0.0.1 " + strconv.Itoa(first.Port))
	settle(t, 1, g.nodes...)
}

func TestForgottenNodeDropsSharedUsers(t *testing.T) {
	t.Parallel()
	g := newGroup(t, oneShard+"--cluster-shared-users yes --cluster-secret a-secret-of-some-length").add(3)
	settle(t, 1, g.nodes...)
	settle(t, 1, g.add(1).nodes...)
	first, n := g.nodes[0], g.nodes[3]
	poll.Contains(t, "current", func() string { return first.info("cluster_shared_state") })
	for _, user := range []string{"deleted", "kept"} {
		first.do("ACL SETUSER " + user + " on >secret")
		poll.Contains(t, "OK", func() string { return n.reply("AUTH " + user + " secret") })
	}
	old := n.id()
	require.NoError(t, n.Signal(syscall.SIGSTOP))
	g.forget(n, old)
	first.do("ACL DELUSER deleted")
	require.NoError(t, n.Signal(syscall.SIGCONT))
	poll.Equal(t, "", func() string {
		if n.id() == old {
			return "it has its old ID"
		}
		require.NotEqual(t, "OK", n.reply("AUTH deleted secret"))
		return strings.TrimPrefix(n.probe("/readyz"), "200 ok")
	}, "the node to rejoin")
	poll.Contains(t, "OK", func() string { return n.reply("AUTH kept secret") })
}

func TestForgottenNodeWithAnOutdatedPasswordStaysOut(t *testing.T) {
	t.Parallel()
	g := newGroup(t, oneShard+"--user node on >old ~* &* +@all --masteruser node --masterauth old").add(3)
	settle(t, 1, g.nodes...)
	settle(t, 1, g.add(1).nodes...)
	n := g.nodes[0]
	old := n.id()
	n.Crash()
	g.forget(n, old)
	for _, member := range g.without(n) {
		member.do("ACL SETUSER node resetpass >new")
		member.do("CONFIG SET masterauth new")
	}
	require.NoError(t, n.Restart())
	poll.Contains(t, "refuses its masterauth", n.Log)
	require.Equal(t, old, n.id())
	poll.Contains(t, "has seeds that are not members: "+n.Addr+".", func() string { return g.nodes[1].reply("INFO health") })
	settle(t, 1, g.without(n)...)

	n.do("CONFIG SET masterauth new")
	settle(t, 1, g.nodes...)
}

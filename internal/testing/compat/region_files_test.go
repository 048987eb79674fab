package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	adminclient "clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// regionNodes names the directories of a recorded cluster with one shard. Each name begins with the node's region.
var regionNodes = []string{"east-0", "east-1", "east-2", "west-0"}

// startRegions starts the nodes of regionNodes. With an empty root, they get new directories.
func startRegions(t *testing.T, bin testserver.Binary, root string, ports []int, args ...string) []*testserver.Server {
	var nodes []*testserver.Server
	for i, name := range regionNodes {
		region, _, _ := strings.Cut(name, "-")
		o := testserver.Options{Port: ports[i], Args: slices.Concat(clusterArgs(""), args, []string{
			"--cluster-region", region, "--cluster-voters", "3", "--appendonly", "yes",
			"--cluster-secret", "the-secret-of-the-recorded-cluster",
		})}
		if root != "" {
			o.Dir = filepath.Join(root, name)
		}
		nodes = append(nodes, testserver.Start(t, bin, o))
	}
	return nodes
}

// awaitRegions waits until one node accepts writes and all others have its data, and returns that node.
func awaitRegions(t *testing.T, nodes []*testserver.Server) (primary *testserver.Server) {
	t.Helper()
	poll.NoError(t, func() error {
		i := slices.IndexFunc(nodes, func(s *testserver.Server) bool {
			_, err := s.Do("DEL", "missing")
			return err == nil
		})
		if i < 0 {
			return fmt.Errorf("none of the %d nodes accepts writes", len(nodes))
		}
		primary = nodes[i]
		position := func(s *testserver.Server) string {
			return info(t, s, "master_replid") + " " + info(t, s, "master_repl_offset")
		}
		want := position(primary)
		for _, s := range nodes {
			if s != primary && (info(t, s, "master_link_status") != "up" || position(s) != want) {
				return fmt.Errorf("%s has not caught up with %s", s.Addr, primary.Addr)
			}
			if v, err := s.Do("CLUSTER", "REGION"); err != nil || adminclient.FieldOf(v, "state") != "on" {
				return fmt.Errorf("%s reports %s", s.Addr, render(v))
			}
		}
		return nil
	}, "the regions")
	return primary
}

// regionState lists what a node knows of the regions, the promotions and the role of each node.
func regionState(t *testing.T, s *testserver.Server) string {
	v := do(t, s, "CLUSTER", "REGION")
	var lines []string
	for _, name := range []string{"active", "promotions", "promoted", "detached"} {
		lines = append(lines, fmt.Sprintln(name, render(adminclient.Field(v, name))))
	}
	for _, n := range adminclient.Field(v, "nodes").Elems {
		field := func(name string) string { return adminclient.FieldOf(n, name) }
		lines = append(lines, fmt.Sprintln("node", field("id"), field("region"), "standby", field("standby")))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// loadRegions restarts a cluster with regions, whose nodes.conf has format 5.
func loadRegions(t *testing.T, bin testserver.Binary, dir, want string) {
	if strings.HasSuffix(dir, "-promoted") { // the old primary has retained the write that the promotion gave up
		s := restored(t, bin, filepath.Join(dir, "east-0", "retained"), "--missing-only")
		require.Equal(t, "east", do(t, s, "GET", "lost").Str)
	}
	nodes := startRegions(t, bin, dir, assignPorts(t, dir, regionNodes))
	primary := awaitRegions(t, nodes)
	data := content(t, primary)
	for _, s := range nodes {
		require.Equal(t, want, regionState(t, s)+data)
		require.Equal(t, do(t, primary, "DBSIZE").Str, do(t, s, "DBSIZE").Str)
		require.Contains(t, readFile(t, filepath.Join(s.Dir, "nodes.conf")), " node-format 5")
	}
}

// loadRegionArchive restores an archive to which both regions have written. The promoted one must win.
func loadRegionArchive(t *testing.T, bin testserver.Binary, dir, want string) {
	require.Equal(t, want, content(t, restored(t, bin, "file://"+dir, "--at", "latest", "--no-shared")))
}

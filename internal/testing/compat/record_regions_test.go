//go:build release

package compat

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	adminclient "clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// formRegions starts a cluster whose active region is east, and whose first node is the primary.
func formRegions(t *testing.T, bin testserver.Binary, args ...string) []*testserver.Server {
	nodes := startRegions(t, bin, "", freePorts(t, len(regionNodes)), args...)
	require.NoError(t, testserver.Form(testserver.Shards(1), nodes...))
	for _, s := range nodes[1:] {
		require.NoError(t, testserver.StartReplication(s, nodes[0]))
	}
	changeRegions(t, nodes[0], "SWITCH", "east")
	awaitActiveRegion(t, nodes, "east")
	return nodes
}

// changeRegions repeats a subcommand of CLUSTER REGION until it succeeds.
func changeRegions(t *testing.T, s *testserver.Server, subcommand, region string) {
	poll.NoError(t, func() error {
		_, err := s.Do("CLUSTER", "REGION", subcommand, region)
		return err
	}, "CLUSTER REGION "+subcommand)
}

// awaitActiveRegion is awaitRegions for nodes that must first learn which region is active.
func awaitActiveRegion(t *testing.T, nodes []*testserver.Server, region string) (primary *testserver.Server) {
	for _, s := range nodes {
		poll.Equal(t, region, func() string {
			v, _ := s.Do("CLUSTER", "REGION") // an error during a full resynchronization has no fields
			return adminclient.FieldOf(v, "active")
		}, "the active region of "+s.Addr)
	}
	return awaitRegions(t, nodes)
}

// recordRegions records a cluster before and after the promotion of its standby region, and its archive.
func recordRegions(t *testing.T, bin testserver.Binary, dir string) {
	store := filepath.Join(t.TempDir(), "store")
	nodes := formRegions(t, bin, "--archive-url", "file://"+store, "--archive-retention", "36500d")
	east, west := nodes[:3], nodes[3]
	c := dial(t, east[0])
	c.fillFieldTTLs("")
	c.do("SELECT", "3")
	c.fillExtendedStream("")
	awaitUpload(t, east[0])
	copyRegions(t, nodes, dir)

	require.NoError(t, west.Stop(deadline))
	do(t, east[0], "SET", "lost", "east")
	awaitUpload(t, east[0])
	for _, s := range east {
		s.Crash()
	}
	require.NoError(t, west.Restart())
	changeRegions(t, west, "PROMOTE", "west")
	awaitActiveRegion(t, nodes[3:], "west")
	do(t, west, "SET", "promoted", "west")
	for _, s := range east {
		require.NoError(t, s.Restart())
	}
	awaitActiveRegion(t, nodes, "west")
	changeRegions(t, west, "DETACH", "east")
	awaitUpload(t, west)
	copyRegions(t, nodes, dir+"-promoted")

	archive := filepath.Join(filepath.Dir(dir), "regionarchive")
	writeFile(t, archive+".txt", content(t, west))
	for _, s := range nodes {
		require.NoError(t, s.Stop(deadline))
	}
	require.NoError(t, os.CopyFS(archive, os.DirFS(store)))
}

// copyRegions copies the directories of all nodes at one moment, and lets the nodes continue.
func copyRegions(t *testing.T, nodes []*testserver.Server, dir string) {
	primary := awaitRegions(t, nodes)
	state := regionState(t, primary)
	writeFile(t, dir+".txt", state+content(t, primary))
	for _, s := range nodes {
		poll.Equal(t, state, func() string { return regionState(t, s) }, "the regions of "+s.Addr)
		awaitAOF(t, s)
		do(t, s, "CLUSTER", "SAVECONFIG")
	}
	for _, s := range nodes {
		require.NoError(t, s.Signal(syscall.SIGSTOP))
	}
	for i, s := range nodes {
		copyNodeFiles(t, s, filepath.Join(dir, regionNodes[i]))
	}
	for _, s := range nodes {
		require.NoError(t, s.Signal(syscall.SIGCONT))
	}
}

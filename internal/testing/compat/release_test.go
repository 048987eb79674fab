//go:build release

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// release is the abbreviated commit of a supported release. .ci/release builds the same list.
type release string

const (
	firstRelease  release = "55b95d2"
	secondRelease release = "659f774"
)

var releases = []release{firstRelease, secondRelease}

// extended reports whether the release has functions, extended streams, numbered databases in a cluster, synchronous
// replication, ACL files and Sentinel.
func (r release) extended() bool { return r != firstRelease }

func (r release) binary(t *testing.T) testserver.Binary {
	dir := os.Getenv("RELEASES")
	require.NotEmpty(t, dir, "run .ci/release, which builds the released servers and sets RELEASES")
	return testserver.Binary{Name: string(r), Path: filepath.Join(dir, string(r), "clusternode")}
}

// forEachRelease runs a parallel subtest for each release.
func forEachRelease(t *testing.T, test func(*testing.T, release)) {
	t.Parallel()
	for _, r := range releases {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

func nodeID(t *testing.T, s *testserver.Server) string { return do(t, s, "CLUSTER", "MYID").Str }

// replicate adds an empty node to the cluster as a replica.
func replicate(t *testing.T, bin testserver.Binary, replica, primary *testserver.Server) {
	admin(t, bin, "add-node", replica.Addr, primary.Addr, "--cluster-slave", "--cluster-master-id", nodeID(t, primary))
}

//go:build release

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// release is the abbreviated commit of a supported release. .ci/release builds the same list.
type release string

const (
	firstRelease  release = "55b95d2"
	secondRelease release = "659f774"
	thirdRelease  release = "9836570"
	fourthRelease release = "1b10aad"
	fifthRelease  release = "77715d8"
)

var releases = []release{firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease}

// extended reports whether the release has functions, extended streams, numbered databases in a cluster, synchronous
// replication, ACL files and Sentinel.
func (r release) extended() bool { return r != firstRelease }

// piloted reports whether the release has the autopilot, fixed voters, the shared state, pinned databases, the journal of
// nodes.conf, and the data types of fillNewTypes.
func (r release) piloted() bool { return r.extended() && r != secondRelease }

// hasTenants reports whether the release has tenants, search, the archive, and the data types of fillSketches.
func (r release) hasTenants() bool { return r.piloted() && r != thirdRelease }

// hasRegions reports whether the release has regions, init, several retained sets, checksums for text files, tenants'
// functions, index files, flush hints in the archive, and the search features of fillExtendedIndex.
func (r release) hasRegions() bool { return r.hasTenants() && r != fourthRelease }

func (r release) binary(t *testing.T) testserver.Binary {
	dir := os.Getenv("RELEASES")
	require.NotEmpty(t, dir, "run .ci/release, which builds the released servers and sets RELEASES")
	return testserver.Binary{Name: string(r), Path: filepath.Join(dir, string(r), "clusternode")}
}

// forEachRelease runs a parallel subtest for each release.
func forEachRelease(t *testing.T, test func(*testing.T, release)) { forEach(t, releases, test) }

// forEachReleaseBefore is forEachRelease for the releases that lack what limit has added.
func forEachReleaseBefore(t *testing.T, limit release, test func(*testing.T, release)) {
	forEach(t, releases[:slices.Index(releases, limit)], test)
}

func forEach(t *testing.T, list []release, test func(*testing.T, release)) {
	t.Parallel()
	for _, r := range list {
		t.Run(string(r), func(t *testing.T) {
			if r != list[len(list)-1] {
				testrun.Tier3(t)
			}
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

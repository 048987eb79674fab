//go:build release

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// release is the abbreviated commit of a release. .ci/release builds these.
type release string

const (
	lastRelease    release = "592563f" // 0.6.0
	refusedRelease release = "77715d8" // 0.5.0, which cannot be in one cluster with this version
)

func (r release) binary(t *testing.T) testserver.Binary {
	dir := os.Getenv("RELEASES")
	require.NotEmpty(t, dir, "run .ci/release, which builds the released servers and sets RELEASES")
	return testserver.Binary{Name: string(r), Path: filepath.Join(dir, string(r), "clusternode")}
}

func nodeID(t *testing.T, s *testserver.Server) string { return do(t, s, "CLUSTER", "MYID").Str }

// replicate adds an empty node to the cluster as a replica.
func replicate(t *testing.T, bin testserver.Binary, replica, primary *testserver.Server) {
	admin(t, bin, "add-node", replica.Addr, primary.Addr, "--cluster-slave", "--cluster-master-id", nodeID(t, primary))
}

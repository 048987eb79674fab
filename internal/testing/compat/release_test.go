//go:build release

package compat

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

const deadline = time.Minute

func released(t *testing.T) testserver.Binary {
	path := os.Getenv("RELEASE_BIN")
	require.NotEmpty(t, path, "set RELEASE_BIN to the released server, or run .ci/release")
	return testserver.Binary{Name: "release", Path: path}
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for start := time.Now(); !done(); time.Sleep(20 * time.Millisecond) {
		require.Less(t, time.Since(start), deadline, "timed out waiting for %s", what)
	}
}

// do sends one command on a new connection. Any error fails the test.
func do(t *testing.T, s *testserver.Server, args ...string) testserver.Value {
	t.Helper()
	v, err := s.Do(args...)
	require.NoError(t, err)
	return v
}

// info returns one field of INFO, or "" if it is missing.
func info(t *testing.T, s *testserver.Server, field string) string {
	_, rest, _ := strings.Cut(do(t, s, "INFO").Str, "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func nodeID(t *testing.T, s *testserver.Server) string { return do(t, s, "CLUSTER", "MYID").Str }

// replicate adds an empty node to the cluster as a replica.
func replicate(t *testing.T, bin testserver.Binary, replica, primary *testserver.Server) {
	admin(t, bin, "add-node", replica.Addr, primary.Addr, "--cluster-slave", "--cluster-master-id", nodeID(t, primary))
}

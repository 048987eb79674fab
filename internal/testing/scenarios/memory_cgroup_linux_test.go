//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// limitedTo makes a child of the test's memory cgroup, and returns testserver.Options.Inside for it. It returns nil if
// that is not possible, as without root or with cgroup v2, where a group with processes cannot limit its children.
func limitedTo(t *testing.T, limit int64) []string {
	own, err := os.ReadFile("/proc/self/cgroup")
	require.NoError(t, err)
	group := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(own)
	if group == nil {
		return nil
	}
	dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup/memory", string(group[1])), "clusternode-test-")
	if err != nil {
		return nil
	}
	t.Cleanup(func() { require.NoError(t, os.Remove(dir)) })
	require.NoError(t, os.WriteFile(dir+"/memory.limit_in_bytes", fmt.Append(nil, limit), 0))
	require.NoError(t, os.WriteFile(dir+"/memory.swappiness", []byte("0"), 0))
	return []string{"sh", "-c", `echo $$ >"$0"/cgroup.procs && exec "$@"`, dir}
}

// takePeak returns the highest resident size of a server since the last call.
func takePeak(t *testing.T, s *testserver.Server) int64 {
	proc := "/proc/" + strconv.Itoa(s.PID())
	status, _ := os.ReadFile(proc + "/status") // missing if it was killed
	peak := regexp.MustCompile(`VmHWM:\s*(\d+) kB`).FindSubmatch(status)
	require.NotNil(t, peak, "the server on port %d has ended", s.Port)
	require.NoError(t, os.WriteFile(proc+"/clear_refs", []byte("5"), 0))
	kib, err := strconv.ParseInt(string(peak[1]), 10, 64)
	require.NoError(t, err)
	return kib << 10
}

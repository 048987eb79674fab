package main_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestInitUsage(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "out")
	for want, args := range map[string][]string{
		"name the hosts":             {},
		"must come before the hosts": {"a", "b", "c", "--zone", "z"},
		"that are in the region":     {"--region", "r", "a", "b", "c", "--region", "s"},
		"takes only --out":           {"--renew", "--cache"},
		"takes no value":             {"--value-compression", "yes", "a", "b", "c"},
		"it is empty":                {"--archive", "", "a", "b", "c"},
		"without a scheme":           {"redis://u:hidden@a", "b", "c"},
	} {
		status, output := run(t, append([]string{"init", "--out", dir}, args...)...)
		require.Equal(t, 2, status)
		require.Contains(t, output, want)
		require.NotContains(t, output, "hidden")
	}
	require.NoDirExists(t, dir)
}

func TestInitZoneEndsWithItsRegion(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	status, output := run(t, append([]string{"init", "--out", dir}, strings.Fields("--zone a --region east e1 e2 e3 --region west w1")...)...)
	require.Zero(t, status, output)
	require.Contains(t, output, "Region west is a standby, with 1 node.")
	for host, hasZone := range map[string]bool{"e1": true, "w1": false} {
		conf, err := os.ReadFile(filepath.Join(dir, host+"-6379", "clusternode.conf"))
		require.NoError(t, err)
		require.Equal(t, hasZone, strings.Contains(string(conf), "availability-zone"), host)
	}
}

// TestInitOnOneHost adds a tenant while the cluster forms. One node gets its mode from the command line, and cannot record join.
func TestInitOnOneHost(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir, port := t.TempDir(), freePorts(t, 4)
	args := []string{"init", "--out", dir, "--cache", "--set", "proxy-tls-port 0", "--set", "metrics-port 0", "--set", "dashboard-port 0"}
	for i := range 3 {
		args = append(args, "127.0.0.1:"+strconv.Itoa(port+i))
	}
	status, output := run(t, args...)
	require.Zero(t, status, output)
	require.Contains(t, output, "tenant add app --sharded --maxmemory-policy allkeys-lru")
	require.Contains(t, output, "share the name clusternode.internal")
	conf := func(i int) string { return filepath.Join(dir, "127.0.0.1-"+strconv.Itoa(port+i), "clusternode.conf") }
	launch(t, nil, conf(0), "--cluster-autopilot", "once").prints("Ready to accept")
	status, output = run(t, "init", "--out", dir, "127.0.0.1:"+strconv.Itoa(port+3))
	require.Zero(t, status, output)
	require.Contains(t, output, "No member of the cluster answered", "a node that has not joined may have outdated secrets")
	launch(t, nil, conf(1)).prints("Ready to accept")
	last := launch(t, nil, conf(2))
	last.prints("Ready to accept")

	profile := "--profile=" + filepath.Join(dir, "profile")
	status, output = run(t, "cluster", "tenant", "add", "jobs", profile)
	require.Zero(t, status, output)
	require.Contains(t, output, "never evicts")
	last.prints("now has cluster-autopilot join")
	require.Contains(t, readFile(t, conf(2)), "\ncluster-autopilot join\n")
	poll.Contains(t, `"autopilot-join-not-recorded"`, func() string {
		_, output := run(t, "cluster", "check", "--json", profile)
		return output
	})
}

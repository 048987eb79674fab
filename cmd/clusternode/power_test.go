package main_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// The set-up of init has TLS, a profile, the autopilot and three voters, and no appendfsync always.
func TestOneCommandEndsTheWaitForALostVoter(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir, port := t.TempDir(), freePorts(t, 3)
	var addrs []string
	for i := range 3 {
		addrs = append(addrs, "127.0.0.1:"+strconv.Itoa(port+i))
	}
	args := []string{"init", "--out", dir}
	for _, directive := range []string{"proxy-tls-port 0", "metrics-port 0", "dashboard-port 0"} {
		args = append(args, "--set", directive)
	}
	status, output := run(t, append(args, addrs...)...)
	require.Zero(t, status, output)

	nodes := map[string]*process{}
	start := func(addr string) {
		nodes[addr] = launch(t, nil, filepath.Join(dir, strings.Replace(addr, ":", "-", 1), "clusternode.conf"))
	}
	withProfile := func(cmd *exec.Cmd) { cmd.Env = append(cmd.Environ(), "CLUSTERNODE_PROFILE="+dir+"/profile") }
	tool := func(line string) (status int, output string) {
		p := launch(t, withProfile, strings.Fields(strings.TrimPrefix(line, "clusternode "))...)
		return p.wait(), p.output()
	}
	call := func(addr, command string) string {
		_, output := tool("cluster call --one-node " + addr + " " + command)
		return output
	}
	for _, addr := range addrs {
		start(addr)
	}
	var primary int
	poll.Until(t, func() bool {
		primary = (primary + 1) % len(addrs)
		return strings.Contains(call(addrs[primary], "INFO replication"), "in_sync_replicas:2") &&
			strings.Contains(call(addrs[primary], "SET k acknowledged"), "OK")
	})
	back, lost := addrs[(primary+1)%3], addrs[(primary+2)%3]
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, p := range nodes {
			p.signal(sig)
		}
	}
	for _, p := range nodes {
		p.wait()
	}
	proofs, err := filepath.Glob(filepath.Join(dir, "*", "data", "*.proof"))
	require.NoError(t, err)
	for _, proof := range proofs { // a reboot makes them void
		require.NoError(t, os.Remove(proof))
	}
	start(addrs[primary])
	start(back)

	printed := regexp.MustCompile(`(?m)^ +(clusternode cluster .*|redis-cli .*)$`)
	var commands []string
	poll.Until(t, func() bool {
		_, output = tool("cluster check")
		commands = printed.FindAllString(output, -1)
		return len(commands) == 1 && strings.Contains(commands[0], "ACCEPTLOSS")
	}, "check prints only that command")
	command := strings.TrimSpace(commands[0])
	advised := command[strings.Index(command, "CLUSTER ACCEPTLOSS"):]
	require.Contains(t, call(addrs[primary], "INFO replication"), advised)

	status, output = tool("cluster scale --yes --remove " + lost)
	require.NotZero(t, status)
	require.Equal(t, commands, printed.FindAllString(output, -1), output)

	status, output = tool(command)
	require.Zero(t, status, output)
	poll.Until(t, func() bool {
		return strings.Contains(call(addrs[primary], "GET k")+call(back, "GET k"), "acknowledged")
	})
}

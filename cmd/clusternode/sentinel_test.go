package main_test

import (
	"fmt"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestSentinelProcess(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"clusternode": "FILE --sentinel", "redis-server": "--sentinel FILE", "/usr/bin/redis-sentinel": "FILE", "valkey-sentinel": "FILE",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			port := freePort(t)
			file := writeFile(t, "sentinel.conf", fmt.Sprintf("bind 127.0.0.1\nport %d\nappendonly yes\n", port))
			p := launch(t, func(c *exec.Cmd) { c.Args[0] = name }, strings.Fields(strings.Replace(line, "FILE", file, 1))...)
			p.logs("* Running mode=sentinel, port=%.", "# The directive 'appendonly' has no effect: a sentinel stores no data", "* Sentinel ID is %")
			require.Contains(t, readFile(t, file), "sentinel myid ")
			status, output := run(t, "health", strconv.Itoa(port))
			require.Zero(t, status, output)
			if runtime.GOOS == "linux" {
				require.Contains(t, readFile(t, fmt.Sprintf("/proc/%d/cmdline", p.cmd.Process.Pid)), fmt.Sprintf("%s 127.0.0.1:%d [sentinel]", name, port))
			}
			p.signal(syscall.SIGTERM)
			require.Zero(t, p.wait())
			p.logs("# Sentinel is now ready to exit, bye bye...")
			require.Regexp(t, `^(\d+:X .*\n)+$`, p.output())
		})
	}
}

func TestSentinelRefusesToStart(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const noFile = "# Sentinel needs config file on disk to save state. Exiting..."
	bad := writeFile(t, "sentinel.conf", "port 0\nsentinel auth-pass nobody hunter2\n")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"--sentinel"}, noFile},
		{[]string{"-", "--sentinel"}, noFile},
		{[]string{"missing.conf", "--sentinel"}, "can't open config file"},
		{[]string{bad}, "sentinel directive while not in sentinel mode"},
		{[]string{bad, "--sentinel"}, "at line 2\n>>> 'sentinel auth-pass (redacted)'\nNo such master with specified name."},
	} {
		status, output := run(t, c.args...)
		require.Equal(t, 1, status, c.args)
		require.Contains(t, output, c.want)
		require.NotContains(t, output, "hunter2")
	}
}

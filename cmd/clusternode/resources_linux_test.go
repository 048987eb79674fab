package main_test

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestOOMScoreFollowsRole(t *testing.T) {
	score := func(pid any) int {
		n, err := strconv.Atoi(strings.TrimSpace(readFile(t, fmt.Sprintf("/proc/%v/oom_score_adj", pid))))
		require.NoError(t, err)
		return n
	}
	base := score("self")
	if base > 970 {
		t.Skip("the OOM score is too high to be raised")
	}
	_, primary := serve(t)
	p, port := serve(t, "--oom-score-adj", "yes", "--oom-score-adj-values", "10", "20", "800", "--replicaof", "127.0.0.1", strconv.Itoa(primary))
	c := dial(t, port)
	require.Equal(t, base+20, score(p.cmd.Process.Pid))
	for _, step := range []struct {
		command []string
		want    int
	}{
		{[]string{"REPLICAOF", "NO", "ONE"}, 10},
		{[]string{"REPLICAOF", "127.0.0.1", strconv.Itoa(primary)}, 20},
		{[]string{"CONFIG", "SET", "oom-score-adj-values", "10 30 800"}, 30},
		{[]string{"CONFIG", "SET", "oom-score-adj", "no"}, 0},
	} {
		require.Equal(t, "+OK", c.do(step.command...))
		require.Equal(t, base+step.want, score(p.cmd.Process.Pid), step.command)
	}

	// With no, the score is the operator's, and the next yes is relative to it.
	require.NoError(t, os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", p.cmd.Process.Pid), []byte(strconv.Itoa(base+5)), 0))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "oom-score-adj-values", "10 15 800"))
	require.Equal(t, base+5, score(p.cmd.Process.Pid))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "oom-score-adj", "yes"))
	require.Equal(t, base+20, score(p.cmd.Process.Pid))
}

func TestFullOfClientsStillSaves(t *testing.T) {
	testrun.Tier2(t)
	const limit = 200
	first := freePorts(t, 3)
	port, bus, metrics := first, first+1, first+2
	p := launch(t, func(cmd *exec.Cmd) {
		cmd.Args = []string{"sh", "-c", fmt.Sprintf(`ulimit -n %d; exec "$0" "$@"`, limit), cmd.Path, "--dir", t.TempDir(),
			"--port", strconv.Itoa(port), "--cluster-port", strconv.Itoa(bus), "--bind", "127.0.0.1",
			"--cluster-enabled", "yes", "--appendonly", "yes", "--io-threads", "16"}
		cmd.Path = "/bin/sh"
	})
	p.prints("Ready to accept connections tcp")
	c := dial(t, port)
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "metrics-port", strconv.Itoa(metrics)))
	for range 20 {
		dial(t, metrics)
	}
	for range limit {
		dial(t, port)
	}
	require.Equal(t, "-ERR max number of clients + cluster connections reached", dial(t, port).read())
	require.Equal(t, "+OK", c.do("SAVE"))
	require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTS", "1"))
	require.Contains(t, c.do("BGREWRITEAOF"), "+Background")
	poll.Contains(t, "aof_rewrites:1", func() string { return c.do("INFO", "persistence") }, "the rewrite")
	require.NotContains(t, p.output(), "Too many open files")
}

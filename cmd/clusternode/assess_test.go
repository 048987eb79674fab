package main_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/assess"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestCommandsOfAssess moves a source with the commands that assess prints, typed into a shell.
func TestCommandsOfAssess(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for name, c := range map[string]struct {
		directives, commands, want string
	}{
		"pinned tenant": {
			"--databases 32 --notify-keyspace-events E$ --hash-max-listpack-entries 999", "SET a 1;RENAME a b;SELECT 20;HSET h f v", "--map-db '0=0,20=1'",
		},
		"managed cache": {"--maxmemory-policy allkeys-lfu", "MSET a 1 b 2;ACL SETUSER default -psync -config -dump -memory", "--sharded"},
		"cluster":       {"--cluster-enabled yes --cluster-databases 20", "CLUSTER ADDSLOTSRANGE 0 16383;SET a 1;SELECT 17;SET b 1", "cluster-databases 18"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source := testserver.Start(t, program(t), testserver.Options{Args: strings.Fields(c.directives + " --repl-diskless-sync-delay 0")})
			conn, err := source.Dial()
			require.NoError(t, err)
			defer conn.Close()
			for command := range strings.SplitSeq(c.commands+";ACL SETUSER default resetpass >old-secret", ";") {
				poll.Until(t, func() bool { // A new cluster is down for a moment.
					reply, err := conn.Do(strings.Fields(command)...)
					return err == nil && !reply.IsError()
				}, command)
			}
			status, output := run(t, "cluster", "assess", "redis://:old-secret@"+source.Addr, "--json")
			require.Zero(t, status, output)
			require.Contains(t, output, c.want)
			require.NotContains(t, output, "old-secret")
			var report assess.Report
			require.NoError(t, json.Unmarshal([]byte(output), &report))
			require.Contains(t, followSteps(t, report), "No differences in 2 keys")

			_, output = run(t, "cluster", "assess", "redis://:old-secret@"+source.Addr, "--json")
			var later assess.Report
			require.NoError(t, json.Unmarshal([]byte(output), &later))
			require.Equal(t, report.Findings, later.Findings, "the tools' commands are not the application's")
			require.Equal(t, report.Placement, later.Placement)
		})
	}
}

// followSteps returns the output of the last step.
func followSteps(t *testing.T, report assess.Report) (output string) {
	dir, hosts := t.TempDir(), report.Size.Hosts
	port := freePorts(t, 2*hosts)
	require.NoError(t, os.Symlink(program(t).Path, filepath.Join(dir, "clusternode")))
	shell := func(line string) (status int) {
		p := launch(t, func(cmd *exec.Cmd) {
			cmd.Path = "/bin/sh"
			cmd.Args = []string{"sh", "-c", "exec " + line}
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "PATH="+dir)
			cmd.Stdin = strings.NewReader("old-secret\nyes\nyes\n")
		})
		status = p.wait()
		output = p.output()
		return status
	}
	for _, step := range report.Steps {
		line := step.Command
		for i := range hosts {
			line = strings.Replace(line, fmt.Sprint("HOST", i+1), fmt.Sprint("127.0.0.1:", port+i), 1)
		}
		switch {
		case line == "":
			for i := range hosts { // The other ports that init has chosen may be in use.
				conf := filepath.Join(dir, "prod", fmt.Sprint("127.0.0.1-", port+i), "clusternode.conf")
				launch(t, nil, conf, "--proxy-tls-port", strconv.Itoa(port+hosts+i), "--metrics-port", "0", "--dashboard-port", "0").prints("Ready to accept")
			}
		case strings.Contains(line, "cluster check"):
			poll.Until(t, func() bool { return shell(line) == 0 }, line)
		default:
			status := shell(line)
			require.Zero(t, status, "%s\n%s", line, output)
		}
	}
	return output
}

func TestAssessDoesNotUseTheProfile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source := testserver.Start(t, program(t), testserver.Options{})
	profile := filepath.Join(t.TempDir(), "profile")
	require.NoError(t, os.WriteFile(profile, []byte("password new-secret\n"), 0o600))
	p := launch(t, func(cmd *exec.Cmd) { cmd.Env = append(os.Environ(), "CLUSTERNODE_PROFILE="+profile) }, "cluster", "assess", source.Addr)
	status := p.wait()
	require.Zero(t, status, p.output())
	stats, err := source.Do("INFO", "commandstats")
	require.NoError(t, err)
	require.NotContains(t, stats.Str, "cmdstat_auth")

	status, output := run(t, "cluster", "assess", source.Addr, "--profile", profile)
	require.Equal(t, 2, status)
	require.Contains(t, output, "assess takes no profile")
	_, output = run(t, "cluster", "assess", "--help")
	require.NotContains(t, output, "--profile")
}

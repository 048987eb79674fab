//go:build integration && !race

package tutorial

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/manual"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const (
	firstPort, nodes = 7000, 6
	directory        = "clusternode-tutorial"
	build            = "go build -o ~/" + directory + "/clusternode ./cmd/clusternode"
	endOfStep        = "=== end of step ==="
)

var (
	pagePort = regexp.MustCompile(`\b700\d\b`)
	variable = regexp.MustCompile(`127\.0\.0\.1:\d+|\b[0-9a-f]{8}\b|epoch \d+|node-\d+`)
	omission = regexp.MustCompile(`(?m)^\.\.\.$`)
)

// step is a block of commands and the output that the page shows for it.
type step struct{ commands, output string }

func TestTutorial(t *testing.T) {
	t.Parallel()
	steps := readSteps(t)
	replaceBuild(t, &steps[0], build, "~/"+directory)
	runSteps(t, directory, steps)
}

// TestReadmeClusterCreate creates the README's cluster, uses it with redis-cli, and stops it.
func TestReadmeClusterCreate(t *testing.T) {
	t.Parallel()
	const section = "README.md#Create a cluster"
	create := step{manual.Block(t, section, 0), "...\nThe cluster of 6 nodes is ready.\n...\n"}
	replaceBuild(t, &create, "go install ./cmd/clusternode", "~/go/bin")
	runSteps(t, "nodes", []step{
		{commands: "mkdir -p ~/go/bin\nPATH=~/go/bin:$PATH\n"},
		create,
		{manual.Block(t, "README.md#Connect a client", 0), "OK\nhello\n"},
		{commands: manual.Block(t, section, 1)},
	})
}

// replaceBuild replaces a step's build command with a link in dir to the test's binary.
func replaceBuild(t *testing.T, s *step, command, dir string) {
	require.Contains(t, s.commands, command)
	s.commands = strings.Replace(s.commands, command, `ln -s "$BINARY" `+dir+"/clusternode", 1)
}

// runSteps runs the steps in one shell and checks their output. The steps must stop their nodes, whose directories
// are in nodesDir, relative to the home directory.
func runSteps(t *testing.T, nodesDir string, steps []step) {
	binary, err := testserver.Ours()
	require.NoError(t, err)
	_, err = exec.LookPath("redis-cli")
	require.NoError(t, err)
	home := t.TempDir()
	dir := filepath.Join(home, nodesDir)
	t.Cleanup(func() { cleanUp(t, dir) })

	// The page's loops wait without a limit.
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "--norc", "-ec", script(t, steps))
	shell.Dir = home
	shell.Env = []string{"HOME=" + home, "PATH=" + os.Getenv("PATH"), "BINARY=" + binary.Path}
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	transcript, err := shell.CombinedOutput()
	t.Logf("output:\n%s", transcript)

	outputs := strings.Split(string(transcript), endOfStep)
	finished := len(outputs) - 1
	for i, s := range steps {
		require.Less(t, i, finished, "these commands did not finish (%v):\n%s", err, s.commands)
		require.Regexp(t, pattern(s.output), normalize(outputs[i]), "the output of:\n%s", s.commands)
	}
	require.NoError(t, err)
	poll.Until(t, func() bool { return len(nodeFiles(dir, "node.pid")) == 0 }, "the page leaves a node running")
}

func readSteps(t *testing.T) []step {
	page, err := os.ReadFile("../../../docs/start/tutorial.md")
	require.NoError(t, err)
	var steps []step
	previous := ""
	for _, block := range manual.CodeBlock.FindAllStringSubmatch(string(page), -1) {
		language, text := block[1], block[2]
		switch {
		case language == "sh":
			steps = append(steps, step{commands: text})
		case language == "text" && previous == "sh":
			steps[len(steps)-1].output = text
		default:
			t.Fatalf("this block is neither commands nor their output:\n%s", block[0])
		}
		previous = language
	}
	return steps
}

// script joins the steps, and replaces the ports.
func script(t *testing.T, steps []step) string {
	var all strings.Builder
	for _, s := range steps {
		fmt.Fprintf(&all, "%secho '%s'\n", s.commands, endOfStep)
	}
	free, err := testserver.FreePorts(nodes)
	require.NoError(t, err)
	return pagePort.ReplaceAllStringFunc(all.String(), func(digits string) string {
		port, _ := strconv.Atoi(digits)
		require.Less(t, port, firstPort+nodes, "the test reserves too few ports")
		return strconv.Itoa(free + port - firstPort)
	})
}

// normalize removes what differs between runs. Longer ports also change where lines are wrapped.
func normalize(output string) string {
	return variable.ReplaceAllString(strings.Join(strings.Fields(output), " "), "_")
}

// pattern returns a regular expression for the normalized output that a text block stands for.
func pattern(shown string) string {
	parts := omission.Split(shown, -1)
	for i, part := range parts {
		parts[i] = regexp.QuoteMeta(normalize(part))
	}
	return "^" + strings.Join(parts, ".*") + "$"
}

// nodeFiles finds a file in the nodes' directories, which are named after their ports.
func nodeFiles(dir, name string) []string {
	files, _ := filepath.Glob(filepath.Join(dir, "*", name))
	return files
}

// cleanUp kills the nodes that a failed run has left, and prints their logs. As daemons, they outlive the shell.
func cleanUp(t *testing.T, dir string) {
	if !t.Failed() {
		return
	}
	for _, file := range nodeFiles(dir, "node.pid") {
		conn, err := net.Dial("tcp", "127.0.0.1:"+filepath.Base(filepath.Dir(file)))
		if err != nil {
			continue // The node was killed, and another process may have its PID.
		}
		conn.Close()
		text, _ := os.ReadFile(file)
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
			syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	for _, file := range nodeFiles(dir, "node.log") {
		text, _ := os.ReadFile(file)
		t.Logf("%s:\n%s", file, text[max(0, len(text)-4000):])
	}
}

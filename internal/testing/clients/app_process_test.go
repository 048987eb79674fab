//go:build clients

package clients

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// app is a program that uses a library built on Lua scripts. Its arguments are the address of a standalone node, or those of all
// nodes of a cluster. It repeats a round of work, checks the results and prints "round" each time. When its standard input
// closes, it checks the data that all rounds left and exits. A wrong result or a script error makes it exit with a failure.
type app struct {
	name    string
	folder  string // in testdata/apps
	pins    string // the file in folder that pins the dependencies
	cluster bool   // the library has a cluster mode

	// Shell commands that run in folder. $DEPS is a cache directory for this version of pins.
	install string // once for each $DEPS
	build   string // once for each test
	run     string
}

func (a app) dir() string { return filepath.Join("testdata", "apps", a.folder) }

func (a app) command(deps, line string, args ...string) *exec.Cmd {
	cmd := exec.Command("sh", append([]string{"-c", line, "sh"}, args...)...)
	cmd.Dir, cmd.Env = a.dir(), append(os.Environ(), "DEPS="+deps)
	return cmd
}

// prepare installs and builds the application and returns $DEPS. An outdated or interrupted installation is never reused.
func (a app) prepare(t testing.TB) string {
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	pins, err := os.ReadFile(filepath.Join(a.dir(), a.pins))
	require.NoError(t, err)
	deps := filepath.Join(cache, "clusternode-apps", fmt.Sprintf("%s-%.8x", a.folder, sha256.Sum256(append(pins, a.install...))))
	sh := func(line string) {
		out, err := a.command(deps, line).CombinedOutput()
		require.NoError(t, err, "%s: %s\n%s", a.name, line, out)
	}
	marker := filepath.Join(deps, "installed")
	if _, err := os.Stat(marker); err != nil {
		require.NoError(t, os.RemoveAll(deps))
		require.NoError(t, os.MkdirAll(deps, 0o755))
		sh(a.install)
		require.NoError(t, os.WriteFile(marker, nil, 0o644))
	}
	sh(a.build)
	return deps
}

// appProcess is a running app.
type appProcess struct {
	name   string
	stdin  io.WriteCloser
	rounds atomic.Int64
	stored atomic.Int64 // see proxyApp
	exited atomic.Bool
	err    error // valid once exited is set
}

// start runs the application until the end of the test, and logs its standard error if the test failed.
func (a app) start(t *testing.T, deps string, addrs ...string) *appProcess {
	cmd := a.command(deps, "exec "+a.run+` "$@"`, addrs...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Celery has child processes
	cmd.WaitDelay = 5 * time.Second
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())

	p := &appProcess{name: a.name, stdin: stdin}
	go func() {
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			switch lines.Text() {
			case "round":
				p.rounds.Add(1)
			case "stored":
				p.stored.Add(1)
			}
		}
		p.err = cmd.Wait()
		p.exited.Store(true)
	}()
	t.Cleanup(func() {
		if t.Failed() {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if the group has already exited
			poll.Until(t, p.exited.Load, a.name+" to exit")
			t.Logf("standard error of %s after %d rounds:\n%s", a.name, p.rounds.Load(), &stderr)
		}
	})
	return p
}

// awaitRounds waits until each application has finished its current round and a complete new one.
func awaitRounds(t *testing.T, after string, all ...*appProcess) {
	t.Helper()
	want := make([]int64, len(all))
	for i, p := range all {
		want[i] = p.rounds.Load() + 2
	}
	for i, p := range all {
		p.awaitCount(t, after, &p.rounds, want[i])
	}
}

func (p *appProcess) awaitCount(t *testing.T, after string, count *atomic.Int64, want int64) {
	t.Helper()
	poll.Until(t, func() bool {
		if p.exited.Load() {
			t.Fatalf("%s exited after %s: %v", p.name, after, p.err)
		}
		return count.Load() >= want
	}, p.name+" to make progress after "+after)
}

// finish makes the application run its final checks and exit.
func (p *appProcess) finish(t *testing.T) {
	t.Helper()
	require.NoError(t, p.stdin.Close(), p.name)
	poll.Until(t, p.exited.Load, p.name+" to exit")
	require.NoError(t, p.err, p.name)
	t.Logf("%s: %d rounds", p.name, p.rounds.Load())
}

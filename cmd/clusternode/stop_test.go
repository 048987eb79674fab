package main_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// TestSignalsEndInOrder: status 0, the pid file gone, the port free.
func TestSignalsEndInOrder(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			pidFile := filepath.Join(t.TempDir(), "redis.pid")
			socket := filepath.Join(t.TempDir(), "redis.sock")
			p, port := serve(t, "--pidfile", pidFile, "--unixsocket", socket)
			require.Equal(t, strconv.Itoa(p.cmd.Process.Pid)+"\n", readFile(t, pidFile))
			idle := dial(t, port)
			require.Equal(t, "+PONG", idle.do("PING"))
			p.signal(sig)
			require.Zero(t, p.wait())
			require.NoFileExists(t, pidFile)
			require.NoFileExists(t, socket)
			require.True(t, refused(port))
			idle.closed()
		})
	}
}

// Scripts read the pid file once the node is ready. A path that cannot be written shows the order in the log.
func TestPIDFileIsWrittenBeforeReady(t *testing.T) {
	t.Parallel()
	p, _ := serve(t, "--pidfile", filepath.Join(t.TempDir(), "missing", "redis.pid"))
	beforeReady, _, _ := strings.Cut(p.output(), "Ready to accept connections")
	require.Contains(t, beforeReady, "Failed to write PID file")
}

// Scripts delete a node's directory once its pid file is gone, and a later log line would create the log file again.
func TestPIDFileIsRemovedAfterTheLastLogLine(t *testing.T) {
	t.Parallel()
	pidFile := filepath.Join(t.TempDir(), "redis.pid")
	p, _ := serve(t, "--pidfile", pidFile)
	pid := readFile(t, pidFile)
	// The node reads the file before it removes it, so a FIFO holds the node at that point.
	require.NoError(t, os.Remove(pidFile))
	require.NoError(t, syscall.Mkfifo(pidFile, 0o600))
	p.signal(syscall.SIGTERM)
	var fifo *os.File
	poll.NoError(t, func() (err error) {
		fifo, err = os.OpenFile(pidFile, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		return err
	})
	before := p.output()
	_, err := fifo.WriteString(pid)
	require.NoError(t, err)
	require.NoError(t, fifo.Close())
	require.Zero(t, p.wait())
	require.NoFileExists(t, pidFile)
	require.Equal(t, before, p.output())
}

func TestShutdownCommand(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, args := range [][]string{{"SHUTDOWN", "NOSAVE"}, {"SHUTDOWN"}, {"shutdown", "nosave", "now", "force"}} {
		pidFile := filepath.Join(t.TempDir(), "redis.pid")
		p, port := serve(t, "--pidfile", pidFile)
		c := dial(t, port)
		require.Equal(t, "-ERR syntax error", c.do("SHUTDOWN", "LATER"))
		require.Equal(t, "-ERR No shutdown in progress.", c.do("SHUTDOWN", "ABORT"))
		_, err := c.nc.Write([]byte(strings.Join(args, " ") + "\r\nPING\r\n"))
		require.NoError(t, err)
		c.closed()
		require.Zero(t, p.wait())
		require.NoFileExists(t, pidFile)
		require.Contains(t, p.output(), "* User requested shutdown...")
		require.Contains(t, p.output(), "bye bye")
	}
}

// TestDaemonize: the foreground process ends with 0 once the node is ready,
// which writes its pid, logs to the file, and ends on SIGTERM.
func TestDaemonize(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	port := freePort(t)
	status, out := run(t, "--daemonize", "yes", "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", dir,
		"--pidfile", "redis.pid", "--logfile", "redis.log")
	require.Zero(t, status, out)
	require.Empty(t, out)
	require.Equal(t, "+PONG", dial(t, port).do("PING")) // ready: no waiting
	pid, err := strconv.Atoi(strings.TrimSpace(readFile(t, filepath.Join(dir, "redis.pid"))))
	require.NoError(t, err)
	defer func() { _ = syscall.Kill(pid, syscall.SIGKILL) }() // it has ended, unless the test failed
	sid, err := syscall.Getpgid(pid)
	require.NoError(t, err)
	require.Equal(t, pid, sid, "the daemon leads a group of its own")
	log := filepath.Join(dir, "redis.log")
	require.Contains(t, readFile(t, log), strconv.Itoa(pid)+":M ")
	require.Contains(t, readFile(t, log), "Ready to accept connections tcp")

	require.NoError(t, syscall.Kill(pid, syscall.SIGTERM))
	poll.Until(t, func() bool { _, err := os.Stat(filepath.Join(dir, "redis.pid")); return os.IsNotExist(err) }, "the pid file goes")
	require.Contains(t, readFile(t, log), "bye bye")
	require.True(t, refused(port))
}

// TestDaemonizeFails: the foreground process tells why there is no daemon.
func TestDaemonizeFails(t *testing.T) {
	t.Parallel()
	_, port := serve(t)
	status, out := run(t, "--daemonize", "yes", "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--logfile", "redis.log")
	require.Equal(t, 1, status)
	require.Contains(t, strings.ToLower(out), "address already in use")
}

// TestDaemonizeFromStdin: the configuration was read before the fork.
func TestDaemonizeFromStdin(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	port := freePort(t)
	text := "daemonize yes\nbind 127.0.0.1\npidfile p\nlogfile l\ntimeout 123\nport " + strconv.Itoa(port) + "\ndir " + dir + "\n"
	p := launch(t, func(cmd *exec.Cmd) { cmd.Stdin = strings.NewReader(text) }, "-")
	require.Zero(t, p.wait(), p.output())
	c := dial(t, port)
	require.Equal(t, `*[$"timeout" $"123"]`, c.do("CONFIG", "GET", "timeout"))
	_, err := c.nc.Write([]byte("SHUTDOWN\r\n"))
	require.NoError(t, err)
	c.closed()
	poll.Until(t, func() bool { _, err := os.Stat(filepath.Join(dir, "p")); return os.IsNotExist(err) }, "the pid file goes")
}

// TestSystemd: readiness and the end are told to the socket that the
// environment names; daemonize is ignored under supervision.
func TestSystemd(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	require.NoError(t, err)
	defer socket.Close()
	require.NoError(t, socket.SetReadDeadline(time.Now().Add(patience)))
	received := func() string {
		buf := make([]byte, 4096)
		n, err := socket.Read(buf)
		require.NoError(t, err)
		return string(buf[:n])
	}
	port := freePort(t)
	p := launch(t, func(cmd *exec.Cmd) { cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+path) },
		"--supervised", "systemd", "--daemonize", "yes", "--port", strconv.Itoa(port), "--bind", "127.0.0.1")
	require.Contains(t, received(), "READY=1\n")
	require.Contains(t, dial(t, port).do("INFO", "server"), "process_supervised:systemd")
	require.Contains(t, p.output(), "supervised by systemd")
	p.signal(syscall.SIGTERM)
	require.Contains(t, received(), "STOPPING=1\n")
	require.Zero(t, p.wait())
}

// TestSystemdWithoutSocket serves all the same, and says what is missing.
func TestSystemdWithoutSocket(t *testing.T) {
	t.Parallel()
	port := freePort(t)
	p := launch(t, func(cmd *exec.Cmd) {
		for _, v := range os.Environ() {
			if !strings.HasPrefix(v, "NOTIFY_SOCKET=") {
				cmd.Env = append(cmd.Env, v)
			}
		}
	}, "--supervised", "systemd", "--port", strconv.Itoa(port), "--bind", "127.0.0.1")
	p.prints("Ready to accept connections tcp")
	require.Contains(t, p.output(), "# systemd supervision error: NOTIFY_SOCKET not found")
}

// TestHangUpIsIgnored: a closed terminal does not end the node.
func TestHangUpIsIgnored(t *testing.T) {
	t.Parallel()
	p, port := serve(t)
	p.signal(syscall.SIGHUP)
	p.signal(syscall.SIGPIPE)
	require.Equal(t, "+PONG", dial(t, port).do("PING"))
}

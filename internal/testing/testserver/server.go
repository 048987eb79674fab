package testserver

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"clusternode/internal/testing/poll"
)

// defaultReady bounds the time from fork to the first PONG; a loaded machine with two cores needs seconds at times.
const defaultReady = 2 * time.Minute

// loopback is where servers listen if nothing else is asked for.
const loopback = "127.0.0.1"

// Options of one server process.
type Options struct {
	// Dir is the server's working folder. Launch makes one when it is empty and removes it when the server is killed.
	Dir string
	// Port to listen on; 0 chooses a free one.
	Port int
	// Host is the address to listen on; empty means 127.0.0.1.
	Host string
	// Inside is a command that runs another one in its own place, such as `nsenter --net=FILE`: the server is started by it.
	Inside []string
	// Args are directives as on the command line, after --port, --dir and --save "".
	Args []string
	// DefaultSave leaves out --save "", so the server has its default persistence.
	DefaultSave bool
	// Config, unless it is empty, is the content of a configuration file in Dir. CONFIG REWRITE needs one.
	Config string
	// Verb runs `binary verb --port N --dir DIR args...` in place of a single node.
	Verb string
	// TLS makes Port the server's tls-port, with no plain port, and is how to connect to it. Args must name the certificates.
	TLS *tls.Config
	// Ready bounds the wait for the first PONG of each start; 0 means two minutes.
	Ready time.Duration
}

// Server is one running process.
type Server struct {
	Binary Binary
	Addr   string
	Port   int
	Dir    string

	host    string
	command []string // what comes before args
	args    []string
	tls     *tls.Config
	ready   time.Duration
	ownsDir bool
	cmd     *exec.Cmd
	exited  chan struct{} // closed when the process was reaped
	waitErr error         // valid after exited is closed
}

// TB is what Start needs of a testing.TB; naming it here keeps package testing out of programs that measure.
type TB interface {
	Helper()
	Cleanup(func())
	Failed() bool
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Start launches a server that lives until the end of the test; the log is shown if the test failed.
func Start(t TB, bin Binary, opts Options) *Server {
	t.Helper()
	// The first call of TempDir schedules the removal of all the test's directories. A server that is given one later
	// must have ended by then, and cleanups run in reverse order.
	if test, ok := t.(interface{ TempDir() string }); ok {
		test.TempDir()
	}
	s, err := Launch(bin, opts)
	if err != nil {
		t.Fatalf("start %s: %v", bin.Name, err)
	}
	t.Cleanup(func() {
		s.Crash()
		text, crashed := excerpt(s.Log())
		if t.Failed() {
			t.Logf("log of %s:\n%s", bin.Name, text)
		} else if crashed {
			t.Fatalf("%s crashed or raced:\n%s", bin.Name, text)
		}
		s.removeDir()
	})
	return s
}

// Launch starts a server and returns once it answers PING.
func Launch(bin Binary, opts Options) (*Server, error) {
	const tries = 5
	for try := 1; ; try++ {
		s, err := launchOnce(bin, opts)
		if err == nil {
			return s, nil
		}
		if opts.Port != 0 || try == tries || !errors.Is(err, errEnded) {
			return nil, err
		}
	}
}

// errEnded marks a server that ended before it answered: with a chosen port it may have lost a race for it.
var errEnded = errors.New("the process ended before it answered")

func launchOnce(bin Binary, opts Options) (*Server, error) {
	s := &Server{Binary: bin, Port: opts.Port, Dir: opts.Dir, tls: opts.TLS, ready: cmp.Or(opts.Ready, defaultReady), host: cmp.Or(opts.Host, loopback), command: append(slices.Clone(opts.Inside), bin.Path)}
	var err error
	if s.Port == 0 {
		if s.Port, err = FreePort(); err != nil {
			return nil, err
		}
	}
	s.Addr = net.JoinHostPort(s.host, strconv.Itoa(s.Port))
	if s.Dir == "" {
		if s.Dir, err = os.MkdirTemp("", bin.Name+"-*"); err != nil {
			return nil, err
		}
		s.ownsDir = true
	}
	if opts.Verb != "" {
		s.args = []string{opts.Verb}
	}
	if opts.Config != "" {
		s.args = []string{filepath.Join(s.Dir, "redis.conf")}
		if err := os.WriteFile(s.args[0], []byte(opts.Config), 0o600); err != nil {
			return nil, err
		}
	}
	s.args = append(s.args, s.portOption(), strconv.Itoa(s.Port), "--dir", s.Dir)
	if s.tls != nil {
		s.args = append(s.args, "--port", "0")
	}
	if opts.Verb == "" {
		s.args = append(s.args, "--bind", s.host)
	}
	if opts.Verb == "" && !opts.DefaultSave {
		s.args = append(s.args, "--save", "")
	}
	s.args = append(s.args, opts.Args...)
	if err := s.run(); err != nil {
		return nil, err
	}
	return s, nil
}

// run starts the process and waits for its first PONG.
func (s *Server) run() error {
	if err := s.Spawn(); err != nil {
		return err
	}
	if err := s.awaitPong(s.ready); err != nil {
		text := tail(s.Log(), 20)
		s.Kill()
		return fmt.Errorf("%w\n%s", err, text)
	}
	return nil
}

// Spawn is like Restart, but does not wait until the server has loaded its data.
func (s *Server) Spawn() error {
	log, err := os.OpenFile(s.logPath(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close() // the child has its own descriptor
	s.cmd = exec.Command(s.command[0], append(s.command[1:len(s.command):len(s.command)], s.args...)...)
	s.cmd.Dir = s.Dir
	s.cmd.Stdout, s.cmd.Stderr = log, log
	if err := s.cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	s.exited = exited
	go func(cmd *exec.Cmd) {
		s.waitErr = cmd.Wait()
		close(exited)
	}(s.cmd)
	return nil
}

// awaitPong polls until the server answers, the process ends or the time is over.
func (s *Server) awaitPong(ready time.Duration) error {
	for range poll.Every(5*time.Millisecond, ready) {
		select {
		case <-s.exited:
			return fmt.Errorf("%w: %v", errEnded, s.waitErr)
		default:
		}
		if s.pongs() {
			return nil
		}
	}
	return fmt.Errorf("no PONG from %s within %s", s.Addr, ready)
}

// pongs says whether the server is up. One that first wants a password, or that has nothing to serve before its primary
// comes, is up as well.
func (s *Server) pongs() bool {
	c, err := s.Dial()
	if err != nil {
		return false
	}
	defer c.Close()
	v, err := c.Do("PING")
	return err == nil && (v.Str == "PONG" || strings.HasPrefix(v.Str, "NOAUTH ") || strings.HasPrefix(v.Str, "MASTERDOWN "))
}

func (s *Server) portOption() string {
	if s.tls != nil {
		return "--tls-port"
	}
	return "--port"
}

// Dial connects to the server, with TLS if it was started with Options.TLS.
func (s *Server) Dial() (*Conn, error) {
	c, err := Dial(s.Addr)
	if err == nil && s.tls != nil {
		c.nc = tls.Client(c.nc, s.tls)
		c.r.Reset(c.nc)
	}
	return c, err
}

// PID of the process.
func (s *Server) PID() int { return s.cmd.Process.Pid }

// Exited is closed once the process is gone.
func (s *Server) Exited() <-chan struct{} { return s.exited }

// Signal sends a signal to the process.
func (s *Server) Signal(sig syscall.Signal) error { return s.cmd.Process.Signal(sig) }

// Kill ends the process at once, waits until it is gone and removes a folder that Launch made.
func (s *Server) Kill() {
	s.Crash()
	s.removeDir()
}

func (s *Server) removeDir() {
	if s.ownsDir {
		os.RemoveAll(s.Dir)
	}
}

// Crash is kill -9: the process is gone, its folder stays for Restart.
func (s *Server) Crash() {
	// The only error is "already finished", and then the wait below returns at once.
	_ = s.cmd.Process.Kill()
	<-s.exited
}

// Stop asks the process to end with SIGTERM and returns how it ended.
func (s *Server) Stop(within time.Duration) error {
	if err := s.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-s.exited:
		return s.waitErr
	case <-time.After(within):
		return fmt.Errorf("still running %s after SIGTERM", within)
	}
}

// Restart starts the ended process again with the same folder, port and directives.
func (s *Server) Restart() error { return s.run() }

// RestartAs is Restart with another executable, and with further directives from now on.
func (s *Server) RestartAs(bin Binary, args ...string) error {
	s.args = append(s.args, args...)
	s.Binary, s.command[len(s.command)-1] = bin, bin.Path
	return s.run()
}

// RestartAt starts the ended process again with the same folder and directives on another port.
func (s *Server) RestartAt(port int) error {
	s.Port, s.Addr = port, net.JoinHostPort(s.host, strconv.Itoa(port))
	s.args[slices.Index(s.args, s.portOption())+1] = strconv.Itoa(port)
	return s.run()
}

// Log returns what the process wrote so far.
func (s *Server) Log() string {
	text, err := os.ReadFile(s.logPath())
	if err != nil {
		return err.Error()
	}
	return string(text)
}

func (s *Server) logPath() string { return filepath.Join(s.Dir, "server.log") }

// excerpt is the start of a crash or of a race report, or else the end of the log.
func excerpt(text string) (part string, crashed bool) {
	for _, sign := range []string{"panic:", "fatal error:", "unexpected fault", "DATA RACE"} {
		if at := strings.Index(text, sign); at >= 0 {
			lines := strings.SplitN(text[at:], "\n", 61)
			return strings.Join(lines[:min(len(lines), 60)], "\n"), true
		}
	}
	return tail(text, 40), false
}

// tail returns the last n lines.
func tail(text string, n int) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

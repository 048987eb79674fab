package listen

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/netaddr"
	"clusternode/internal/redislog"
)

// Listener is a socket that clients connect to.
type Listener struct {
	net.Listener
	Network string // "tcp" or "unix"
	Path    string // of a unix socket, as the configuration says it
	file    string // its absolute path: CONFIG SET dir moves the process
	port    int
	Number  int // of its cluster-listener, 0: port, or a unix socket
	TLS     bool
	Proxy   bool // of proxy-port or proxy-tls-port
	// Of the loop that accepts.
	FD       int  // -1: closed, or not on a loop
	Deaf     bool // out of the epoll set until the loop's next tick
	Troubled bool // accepting has failed since the backlog was last empty

	taken *takenSocket // see TakeFD; nil: package net owns the socket
}

// Kind is Redis' name for the type of the listener's connections.
func (l *Listener) Kind() string {
	if l.TLS {
		return "tls"
	}
	return l.Network
}

// NeedsGoroutine reports whether an event loop cannot accept its connections.
func (l *Listener) NeedsGoroutine() bool { return l.TLS }

// Set is the listeners of one node.
type Set struct {
	cfg    *config.Config
	log    *redislog.Logger
	hasTLS func() bool
	port   atomic.Int32

	mu        sync.Mutex
	listeners []*Listener // guarded by mu once the node serves
	noProxy   bool        // the proxy ports are closed; guarded by mu
	closed    bool        // guarded by mu
}

// NewSet returns an empty set. hasTLS reports whether certificates have been loaded. It is called
// with the set's mutex held, possibly under the gate, and must not block.
func NewSet(cfg *config.Config, log *redislog.Logger, hasTLS func() bool) *Set {
	return &Set{cfg: cfg, log: log, hasTLS: hasTLS}
}

// Open opens the sockets of bind, port and unixsocket. Call Close even if it fails.
func (s *Set) Open() error {
	s.warnOfBacklog()
	lns, failed, err := s.listenPorts()
	if err != nil {
		s.log.Warning("Failed listening on port %d (%s), aborting.", failed.port, failed.Kind())
		return err
	}
	s.listeners = append(s.listeners, lns...)
	if path := s.cfg.String("unixsocket"); path != "" {
		ln, err := s.listenUnix(path, os.FileMode(s.cfg.Int("unixsocketperm")))
		if err != nil {
			s.log.Warning("Failed opening Unix socket: bind: %v", err)
			return err
		}
		s.listeners = append(s.listeners, ln)
	}
	if len(s.listeners) == 0 {
		s.log.Warning("Configured to not listen anywhere, exiting.")
		return errors.New("configured to not listen anywhere")
	}
	return nil
}

// listenPorts opens the sockets of port, tls-port and, in a cluster, cluster-listener and the proxy; all
// or none, and then it describes the one that cannot be had.
func (s *Set) listenPorts() (out []*Listener, failed *Listener, err error) {
	port, tlsPort := int(s.cfg.Int("port")), int(s.cfg.Int("tls-port"))
	s.port.Store(int32(port))
	wanted := []*Listener{{Network: "tcp", port: port}, {Network: "tcp", port: tlsPort, TLS: true}}
	// A node that serves only TLS must not get a plain port from cluster-listener, even after it closes tls-port.
	secure := port == 0 && (tlsPort != 0 || s.hasTLS())
	if s.cfg.Bool("cluster-enabled") && (!secure || tlsPort != 0) {
		for i, l := range s.cfg.ClusterListeners() {
			wanted = append(wanted, &Listener{Network: "tcp", port: l.Port, Number: i + 1, TLS: secure})
		}
	}
	return s.listenAll(append(wanted, s.proxyPorts()...))
}

// listenAll opens all of the wanted ports or none.
func (s *Set) listenAll(wanted []*Listener) (out []*Listener, failed *Listener, err error) {
	for _, want := range wanted {
		if want.port == 0 {
			continue
		}
		var lns []*Listener
		if err = s.checkProxy(want); err == nil {
			lns, err = BindAll(s.cfg, s.log, s.cfg.Strings("bind"), want.port)
		} else {
			s.log.Warning("%v.", err)
		}
		if err != nil {
			for _, o := range out {
				o.Close()
			}
			return nil, want, err
		}
		for _, ln := range lns {
			ln.Number, ln.TLS, ln.Proxy = want.Number, want.TLS, want.Proxy
		}
		out = append(out, lns...)
	}
	return out, nil, nil
}

// checkProxy refuses a proxy port whose clients could not be forwarded to other nodes.
func (s *Set) checkProxy(l *Listener) error {
	port := "port"
	if l.TLS {
		port = "tls-port"
	}
	switch {
	case !l.Proxy:
	case !s.cfg.Bool("cluster-enabled"):
		return fmt.Errorf("proxy-%s requires cluster-enabled yes", port)
	case s.cfg.Int(port) == 0 && l.TLS:
		return errors.New("proxy-tls-port requires tls-port, because the nodes forward commands to each other's tls-port. Set tls-port, or use proxy-port for clients without TLS")
	case s.cfg.Int(port) == 0:
		return errors.New("proxy-port requires port, because the nodes forward commands to each other's port. On a TLS-only node, use proxy-tls-port instead of proxy-port")
	}
	return nil
}

// BindAll opens a listener for every address. One that begins with '-' may be
// missing from this machine.
func BindAll(cfg *config.Config, log *redislog.Logger, addresses []string, port int) ([]*Listener, error) {
	var out []*Listener
	for _, a := range addresses {
		address, optional := strings.CutPrefix(a, "-")
		ln, err := listenTCP(cfg, address, port)
		if err == nil {
			out = append(out, ln)
			continue
		}
		log.Warning("Warning: Could not create server TCP listening socket %s:%d: bind: %v", address, port, errtext.Cause(err))
		if optional && netaddr.Unavailable(err) {
			continue
		}
		for _, o := range out {
			o.Close()
		}
		return nil, fmt.Errorf("could not listen on %s: %w", net.JoinHostPort(address, strconv.Itoa(port)), err)
	}
	return out, nil
}

func listenTCP(cfg *config.Config, address string, port int) (*Listener, error) {
	ln, err := netaddr.Listen(address, port)
	if err != nil {
		return nil, err
	}
	l := &Listener{Listener: ln, Network: "tcp", port: port, FD: -1}
	setBacklog(cfg, l)
	return l, nil
}

// listenUnix replaces what is at path, as Redis does.
func (s *Set) listenUnix(path string, perm os.FileMode) (*Listener, error) {
	file, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	ln, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if perm != 0 {
		if err := os.Chmod(path, perm); err != nil {
			ln.Close()
			return nil, err
		}
	}
	ln.(*net.UnixListener).SetUnlinkOnClose(false)
	l := &Listener{Listener: ln, Network: "unix", Path: path, file: file, FD: -1}
	setBacklog(s.cfg, l)
	return l, nil
}

// Close closes the socket; one that has a file takes it along.
func (l *Listener) Close() error {
	var err error
	if l.taken != nil {
		err = l.taken.close()
	} else {
		err = l.Listener.Close()
	}
	if l.Network == "unix" {
		err = errors.Join(err, os.Remove(l.file))
	}
	return err
}

// RawFD is the descriptor of the listener, which still owns it.
func (l *Listener) RawFD() (fd int, err error) {
	if l.taken != nil {
		return l.taken.fd, nil
	}
	sc, ok := l.Listener.(syscall.Conn)
	if !ok {
		return -1, errors.New("the listener has no file descriptor")
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return -1, err
	}
	if ctl := raw.Control(func(p uintptr) { fd = int(p) }); ctl != nil {
		return -1, ctl
	}
	return fd, nil
}

// setBacklog asks for tcp-backlog: package net always takes the system's
// maximum. A listening socket may be told to listen again with another length.
func setBacklog(cfg *config.Config, l *Listener) {
	if fd, err := l.RawFD(); err == nil {
		_ = syscall.Listen(fd, int(cfg.Int("tcp-backlog"))) // it listens already: the old length stays
	}
}

// warnOfBacklog says when the system allows less than tcp-backlog.
func (s *Set) warnOfBacklog() {
	const file = "/proc/sys/net/core/somaxconn"
	text, err := os.ReadFile(file)
	if err != nil {
		return // another system
	}
	want := s.cfg.Int("tcp-backlog")
	if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && limit < want {
		s.log.Warning("WARNING: The TCP backlog setting of %d cannot be enforced because %s is set to the lower value of %d.", want, file, limit)
	}
}

// ServicePort is the port that identifies the node: tls-port if there is no plain one.
func (s *Set) ServicePort() int {
	return cmp.Or(int(s.port.Load()), int(s.cfg.Int("tls-port")))
}

// Port is the plain TCP port, or 0.
func (s *Set) Port() int { return int(s.port.Load()) }

// All returns a copy of the list of listeners.
func (s *Set) All() []*Listener {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.listeners)
}

// AnnounceReady logs what tools wait for.
func (s *Set) AnnounceReady() {
	for _, kind := range []string{"tcp", "unix", "tls"} {
		if slices.ContainsFunc(s.All(), func(ln *Listener) bool { return ln.Kind() == kind }) {
			s.log.Notice("Ready to accept connections %s", kind)
		}
	}
}

// Close closes all listeners. Further calls do nothing, because another process may own the Unix socket's path by then.
func (s *Set) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	s.closed = true
	for _, ln := range s.listeners {
		if ln.Network == "unix" {
			s.log.Notice("Removing the unix socket file.")
		}
		ln.Close()
	}
}

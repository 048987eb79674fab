package clustertest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"clusternode/internal/testing/poll"
)

// busOffset is where the port of the cluster bus lies above the client port.
const busOffset = 10000

// A node is told by a file in its folder which others it is cut from, as ports, and by a signal that the file has changed. It renames the
// file once it has done so.
const (
	cutsFile  = "cuts"
	cutsTaken = "cuts.taken"
	cutsSign  = syscall.SIGUSR1
)

// Partition cuts the given nodes from all others. Among themselves they are connected, and clients reach every node. A second call cuts
// further.
func (c *Cluster) Partition(nodes ...*Node) {
	c.t.Helper()
	for _, a := range nodes {
		for _, b := range c.nodes {
			if !slices.Contains(nodes, b) {
				a.cut(b)
				b.cut(a)
			}
		}
	}
	c.tellCuts()
}

// Heal ends all partitions.
func (c *Cluster) Heal() {
	c.t.Helper()
	for _, n := range c.nodes {
		n.from = nil
	}
	c.tellCuts()
}

func (n *Node) cut(other *Node) {
	if n.from == nil {
		n.from = map[int]bool{}
	}
	n.from[other.n.Port] = true
}

// tellCuts returns when all nodes that run have taken the news. The others find it when they go on.
func (c *Cluster) tellCuts() {
	c.t.Helper()
	for _, n := range c.nodes {
		var text strings.Builder
		for port := range n.from {
			fmt.Fprintln(&text, port)
		}
		file := filepath.Join(n.n.Dir, cutsFile)
		err := os.WriteFile(file+".new", []byte(text.String()), 0o600)
		if err == nil {
			err = os.Rename(file+".new", file)
		}
		if err == nil && !n.gone {
			err = n.n.Signal(cutsSign)
		}
		if err != nil {
			c.t.Fatalf("clustertest: partitioning %s from other nodes: %v", n.Addr(), err)
		}
	}
	for _, n := range c.nodes {
		applied := func() bool { return n.gone || n.stopped || !exists(filepath.Join(n.n.Dir, cutsFile)) }
		poll.Until(c.t, applied, "clustertest: waiting for %s to apply the network change", n.Addr())
	}
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// cuts is the node's side. Each connection between two nodes is dialled by one of them, which ends it when they are cut from each other.
type cuts struct {
	dir   string
	mu    sync.Mutex
	ports map[int]bool
	conns map[syscall.RawConn]int // the port at the other end
}

// control is net.Dialer's for connections to other nodes.
func (c *cuts) control(_, address string, conn syscall.RawConn) error {
	_, digits, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	port, err := strconv.Atoi(digits)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ports[port] {
		return syscall.EHOSTUNREACH
	}
	for old := range c.conns { // of those that are closed nobody tells
		if old.Control(func(uintptr) {}) != nil {
			delete(c.conns, old)
		}
	}
	c.conns[conn] = port
	return nil
}

// read takes the news, if there is some.
func (c *cuts) read() error {
	file := filepath.Join(c.dir, cutsFile)
	taken := filepath.Join(c.dir, cutsTaken)
	c.mu.Lock()
	defer c.mu.Unlock()
	source := file
	if !exists(file) {
		source = taken
	}
	text, err := os.ReadFile(source)
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		return err
	}
	c.ports = map[int]bool{}
	for word := range strings.FieldsSeq(string(text)) {
		port, err := strconv.Atoi(word)
		if err != nil {
			return err
		}
		c.ports[port], c.ports[port+busOffset] = true, true
	}
	for conn, port := range c.conns {
		if c.ports[port] {
			_ = conn.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) }) // it may be closed
			delete(c.conns, conn)
		}
	}
	if source == taken {
		return nil
	}
	return os.Rename(file, taken)
}

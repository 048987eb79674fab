package testserver

import (
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/testing/poll"
)

// slotCount is the number of hash slots.
const slotCount = 16384

// StartCluster starts n nodes in cluster mode, each with its share of the slots, introduces them to each other and returns
// when all of them say that the cluster is ok.
func StartCluster(t TB, bin Binary, n int, args ...string) []*Server {
	t.Helper()
	nodes := StartNodes(t, bin, n, args...)
	for i, s := range nodes {
		first, last := i*slotCount/n, (i+1)*slotCount/n-1
		for _, cmd := range [][]string{
			{"CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(first), strconv.Itoa(last)},
			{"CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i + 1)},
		} {
			if _, err := s.Do(cmd...); err != nil {
				t.Fatalf("%v", err)
			}
		}
	}
	for _, s := range nodes[1:] {
		if _, err := nodes[0].Do("CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(s.Port)); err != nil {
			t.Fatalf("%v", err)
		}
	}
	if err := AwaitCluster(nodes, n); err != nil {
		t.Fatalf("%v", err)
	}
	return nodes
}

// StartNodes starts n nodes in cluster mode that know nothing of each other.
func StartNodes(t TB, bin Binary, n int, args ...string) []*Server {
	t.Helper()
	var nodes []*Server
	for range n {
		nodes = append(nodes, Start(t, bin, Options{Args: append([]string{"--cluster-enabled", "yes", "--cluster-node-timeout", "2000"}, args...)}))
	}
	t.Cleanup(func() {
		if t.Failed() {
			logViews(t, nodes)
		}
	})
	return nodes
}

// logViews shows what each node thinks of the cluster.
func logViews(t TB, nodes []*Server) {
	for _, s := range nodes {
		for _, about := range []string{"INFO", "NODES"} {
			v, err := Do(s.Addr, "CLUSTER", about)
			t.Logf("CLUSTER %s of %s: %v\n%s", about, s.Addr, err, v.Str)
		}
	}
}

// AwaitCluster waits until every node is ok, knows as many nodes, and has finished its handshakes.
func AwaitCluster(nodes []*Server, known int) error {
	var addrs []string
	for _, s := range nodes {
		addrs = append(addrs, s.Addr)
	}
	return AwaitAddrs(addrs, known)
}

// AwaitAddrs is AwaitCluster for nodes by address.
func AwaitAddrs(addrs []string, known int) error {
	return poll.Wait(func() error { return checkCluster(addrs, known) })
}

// checkCluster returns what AwaitAddrs still waits for. It cannot use cluster_known_nodes, which counts handshakes:
// commands do not accept the ID of such a node yet, and nodes.conf does not list it.
func checkCluster(addrs []string, known int) error {
	for _, addr := range addrs {
		nodes, err := Do(addr, "CLUSTER", "NODES")
		if err != nil {
			return err
		}
		if strings.Count(nodes.Str, "\n") != known || strings.Contains(nodes.Str, "handshake") {
			return fmt.Errorf("%s does not have %d members:\n%s", addr, known, nodes.Str)
		}
		info, err := Do(addr, "CLUSTER", "INFO")
		if err != nil {
			return err
		}
		if !strings.Contains(info.Str, "cluster_state:ok\r\n") {
			return fmt.Errorf("%s reports:\n%s", addr, info.Str)
		}
	}
	return nil
}

// Do sends one command on a connection of its own; an error reply is an error.
func (s *Server) Do(args ...string) (Value, error) { return doOnce(s.Dial, s.Addr, args) }

// Do is Server.Do for an address.
func Do(addr string, args ...string) (Value, error) {
	return doOnce(func() (*Conn, error) { return Dial(addr) }, addr, args)
}

func doOnce(dial func() (*Conn, error), addr string, args []string) (Value, error) {
	c, err := dial()
	if err != nil {
		return Value{}, err
	}
	defer c.Close()
	v, err := c.Do(args...)
	if err == nil && v.IsError() {
		err = fmt.Errorf("%s %q: %s", addr, args, v.Str)
	}
	return v, err
}

package cli

import (
	"fmt"
	"net"
	"strconv"
	"time"
)

const (
	pollEvery = 20 * time.Millisecond
	// joinLimit bounds the wait for nodes to find each other, settleLimit that for their agreement.
	joinLimit   = 10 * time.Second
	settleLimit = 30 * time.Second
)

// await polls until done returns nothing, which is what is still missing.
func (s *access) await(limit time.Duration, missing func() error) error {
	for deadline := time.Now().Add(limit); ; {
		err := missing()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		select {
		case <-s.ctx.Done():
			return fmt.Errorf("interrupted while waiting: %w", err)
		case <-time.After(pollEvery):
		}
	}
}

// reachedAt is where another node finds n: where n says that it is, as the others of its cluster know it. One that is alone may remember the address
// of an earlier life: then it is where it was reached from here. What is on this machine only is replaced by the address that this machine has for
// the other node.
func (n *node) reachedAt(from *node) (host, port string) {
	host, port, _ = net.SplitHostPort(n.addr)
	if n.conn != nil && n.conn.Socket != nil {
		host = hostOf(n.conn.Socket.RemoteAddr())
	}
	// cluster-announce-ip may be a hostname, which CLUSTER MEET does not accept.
	if len(n.peers) > 1 && net.ParseIP(n.Host) != nil && (isLocal(host) || !isLocal(n.Host)) {
		host, port = n.Host, strconv.Itoa(n.Port)
	}
	if isLocal(host) && from.conn != nil && !isLocal(hostOf(from.conn.Socket.RemoteAddr())) {
		host = hostOf(from.conn.Socket.LocalAddr())
	}
	return host, port
}

func hostOf(a net.Addr) string {
	host, _, _ := net.SplitHostPort(a.String())
	return host
}

func isLocal(host string) bool {
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

// meetCommand introduces n to another node. The bus port is named only where it is not the usual one.
func (n *node) meetCommand(to *node) []string {
	host, port := n.reachedAt(to)
	command := []string{"CLUSTER", "MEET", host, port}
	if n.Bus != 0 && n.Bus != n.Port+10000 {
		command = append(command, strconv.Itoa(n.Bus))
	}
	return command
}

// meet introduces every node to every other, which tries each bus port from each node, and waits until all are connected.
func (v *view) meet(s *access) error {
	if err := v.introduce(v.nodes); err != nil {
		return err
	}
	return s.await(joinLimit, func() error { return v.apart() })
}

// introduce tells every node of the whole cluster about some nodes, and them about it.
func (v *view) introduce(nodes []*node) error {
	for _, n := range nodes {
		err := v.each(v.alive(), func(other *node) error {
			if other == n {
				return nil
			}
			_, err := other.conn.Do(n.meetCommand(other)...)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// apart names the pairs of nodes that are not connected; if one is given, those that it belongs to.
func (v *view) apart(only ...*node) error {
	if err := v.each(v.alive(), (*node).refresh); err != nil {
		return err
	}
	var gaps []gap
	for _, from := range v.alive() {
		linked := map[string]bool{from.ID: true}
		for _, l := range from.peers {
			linked[l.ID] = linked[l.ID] || l.Linked && !l.has("handshake")
		}
		for _, to := range v.alive() {
			if !linked[to.ID] && (len(only) == 0 || from == only[0] || to == only[0]) {
				gaps = append(gaps, gap{from, to})
			}
		}
	}
	return describe(gaps, len(v.alive()), func(n *node) string {
		return fmt.Sprintf("cluster bus port %d: check the firewall, cluster-announce-ip and cluster-announce-bus-port, and that all nodes have the same cluster-secret or tls-cluster setting", n.Bus)
	})
}

package topology

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/netx"
)

const (
	PollEvery = 20 * time.Millisecond
	// JoinLimit bounds the wait for nodes to find each other, settleLimit that for their agreement.
	JoinLimit   = 10 * time.Second
	SettleLimit = 30 * time.Second
)

// Await polls until done returns nothing, which is what is still missing. IndexesPending restarts the limit.
func (s *Access) Await(limit time.Duration, missing func() error) error {
	for deadline := time.Now().Add(limit); ; {
		err := missing()
		if errors.As(err, new(IndexesPending)) {
			deadline = time.Now().Add(limit)
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if !netx.Sleep(s.Ctx.Done(), PollEvery) {
			return fmt.Errorf("interrupted while waiting: %w", err)
		}
	}
}

// reachedAt is where another node finds n: where n says that it is, as the others of its cluster know it. One that is alone may remember the address
// of an earlier life: then it is where it was reached from here. What is on this machine only is replaced by the address that this machine has for
// the other node.
func (n *Node) reachedAt(from *Node) (host, port string) {
	host, port, _ = net.SplitHostPort(n.Addr)
	if n.Conn != nil && n.Conn.Socket != nil {
		host = hostOf(n.Conn.Socket.RemoteAddr())
	}
	ownHost, ownPort := n.Host, strconv.Itoa(n.Port)
	if n.seenFromOutside() && from.knows(n) { // Any other server is a client, as this program is.
		return n.announced.host, cmp.Or(n.announced.portFor(n.Conn.Secure), ownPort)
	}
	// cluster-announce-ip may be a hostname, which CLUSTER MEET does not accept.
	if len(n.Peers) > 1 && net.ParseIP(ownHost) != nil && (isLocal(host) || !isLocal(ownHost)) {
		host, port = ownHost, ownPort
	}
	if isLocal(host) && from.Conn != nil && !isLocal(hostOf(from.Conn.Socket.RemoteAddr())) {
		host = hostOf(from.Conn.Socket.LocalAddr())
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
// The command is nil for a member whose IP address is known only inside the nodes' network.
func (n *Node) meetCommand(to *Node) []string {
	host, port := n.reachedAt(to)
	usualBus := n.Port + 10000
	if n.seenFromOutside() {
		if to.knows(n) && net.ParseIP(host) == nil {
			return nil
		}
		usualBus = 0 // n.Port is for clients, and says nothing about the bus.
	}
	command := []string{"CLUSTER", "MEET", host, port}
	if n.Bus != 0 && n.Bus != usualBus {
		command = append(command, strconv.Itoa(n.Bus))
	}
	return command
}

// meet introduces every node to every other, which tries each bus port from each node, and waits until all are connected.
func (v *View) meet(s *Access) error {
	if err := v.Introduce(v.Nodes); err != nil {
		return err
	}
	if err := s.Await(JoinLimit, func() error { return v.Apart() }); err != nil {
		return err
	}
	return v.AwaitAddresses(s)
}

// Invite has a new node meet a member. A node that shares no password with its peers admits only those that it was told
// to meet, so Introduce alone would not do.
func (v *View) Invite(n *Node) error {
	if method, _ := n.busAuthentication(); method == "" || method == "none" || strings.Contains(method, "secret") {
		return nil
	}
	for _, member := range v.Alive() {
		if command := member.meetCommand(n); member != n && command != nil {
			_, err := n.Conn.Do(command...)
			return err
		}
	}
	return nil
}

// Introduce tells every node of the whole cluster about some nodes, and them about it.
func (v *View) Introduce(nodes []*Node) error {
	for _, n := range nodes {
		err := v.Each(v.Alive(), func(other *Node) error {
			command := n.meetCommand(other)
			if other == n || command == nil {
				return nil
			}
			_, err := other.Conn.Do(command...)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Apart names the pairs of nodes that are not connected; if one is given, those that it belongs to.
func (v *View) Apart(only ...*Node) error {
	if err := v.Each(v.Alive(), (*Node).Refresh); err != nil {
		return err
	}
	var gaps []gap
	for _, from := range v.Alive() {
		linked := map[string]bool{from.ID: true}
		for _, l := range from.Peers {
			linked[l.ID] = linked[l.ID] || l.Linked && !l.Has("handshake")
		}
		for _, to := range v.Alive() {
			if !linked[to.ID] && (len(only) == 0 || from == only[0] || to == only[0]) {
				gaps = append(gaps, gap{from, to})
			}
		}
	}
	return describe(gaps, len(v.Alive()), func(n *Node) string {
		return fmt.Sprintf("cluster bus port %d: check the firewall, cluster-announce-ip and cluster-announce-bus-port, and that all nodes have the same cluster-secret or tls-cluster setting", n.Bus)
	})
}

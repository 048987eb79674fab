package topology

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// A link that CLUSTER MEET has made says nothing about the addresses that its ends announce. Those are needed later:
// for replication, and after a restart.

// nodeAddress is where the other nodes connect to a node.
type nodeAddress struct{ host, port, tlsPort string }

// announcedOfInfo returns the zero value unless the node's configuration says where it is.
func announcedOfInfo(info string) nodeAddress {
	field := func(name string) string { return client.InfoField(info, "cluster_announced_"+name) }
	return nodeAddress{field("host"), field("port"), field("tls_port")}
}

// portFor returns the port of one kind, or "".
func (a nodeAddress) portFor(secure bool) string {
	if secure {
		return a.tlsPort
	}
	return a.port
}

// differsFrom reports whether a node's line in CLUSTER NODES has an address for clients instead of a.
func (a nodeAddress) differsFrom(l *Line, secure bool) bool {
	port := a.portFor(secure)
	return a.host != "" && (a.host != l.Host || port != "" && port != strconv.Itoa(l.Port))
}

// seenFromOutside reports whether this program knows n by an address for clients.
func (n *Node) seenFromOutside() bool {
	return n.Conn != nil && n.announced.differsFrom(&n.Line, n.Conn.Secure)
}

// knows reports whether n has another node in its cluster.
func (n *Node) knows(other *Node) bool {
	return slices.ContainsFunc(n.Peers, func(l Line) bool { return l.ID == other.ID })
}

// AwaitAddresses waits until the data nodes reach each other at the addresses that they announce. If a node is given,
// only its pairs are checked. Servers without CLUSTER PROBE are taken at their word.
func (v *View) AwaitAddresses(s *Access, only ...*Node) error {
	nodes := v.Filter(func(n *Node) bool { return n.Conn != nil && !n.Witness })
	var mu sync.Mutex
	left := map[*Node][]*Node{}
	for _, from := range nodes {
		left[from] = slices.DeleteFunc(slices.Clone(nodes), func(to *Node) bool {
			return to == from || len(only) > 0 && from != only[0] && to != only[0]
		})
	}
	return s.Await(JoinLimit, func() error {
		failures := map[*Node]error{} // one for each address is enough
		err := v.Each(nodes, func(from *Node) error {
			mu.Lock()
			targets := left[from]
			mu.Unlock()
			targets, failure, err := from.probe(targets)
			mu.Lock()
			defer mu.Unlock()
			if left[from] = targets; failure != "" {
				failures[targets[0]] = fmt.Errorf("%s cannot reach %s at %s", from.Addr, targets[0].Addr, failure)
			}
			return err
		})
		for _, n := range nodes {
			err = errors.Join(err, failures[n])
		}
		if len(failures) > 0 {
			return fmt.Errorf("%w\nCorrect the address and ports that the unreachable node announces, "+
				"or the firewall or port mapping in front of it", err)
		}
		return err
	})
}

// probe has n try the addresses of other nodes. It stops at the first failure, because each may take seconds, and
// returns the nodes from that one on.
func (n *Node) probe(targets []*Node) (left []*Node, failure string, err error) {
	for i, to := range targets {
		_, err := n.Conn.Do("CLUSTER", "PROBE", to.ID)
		refusal := client.ErrorReply(err)
		if where, failed := strings.CutPrefix(refusal, "ERR Cannot reach the node at "); failed {
			return targets[i:], where, nil
		}
		if refusal != "" { // The node lacks the command, or the user the permission.
			n.mayNotProbe = strings.HasPrefix(refusal, "NOPERM")
			return nil, "", nil
		}
		if err != nil {
			return targets[i:], "", err
		}
	}
	return nil, "", nil
}

// AwaitConnections waits until the replicas among new nodes have connected, and warns about the announced addresses of
// those nodes that this machine cannot use, and if AwaitAddresses lacked a permission.
func (v *View) AwaitConnections(s *Access, added []*Node, warn func(string)) error {
	if denied := v.Filter(func(n *Node) bool { return n.mayNotProbe }); len(denied) > 0 {
		warn(fmt.Sprintf("The announced addresses were not verified, because the user may not run CLUSTER PROBE "+
			"on %s. Give it the permission +cluster|probe.", names(denied)))
	}
	if err := v.AwaitReplicas(s, added); err != nil {
		return err
	}
	problems, warnings := s.EndpointProblems(&View{Nodes: added})
	for _, p := range append(problems, warnings...) {
		warn(p.Text)
	}
	return nil
}

// AwaitReplicas waits until replicas have connected to their primaries, but not for their data.
func (v *View) AwaitReplicas(s *Access, replicas []*Node) error {
	return s.Await(JoinLimit, func() error {
		var errs []error
		for _, p := range v.Primaries() {
			waiting := slices.DeleteFunc(slices.Clone(replicas), func(r *Node) bool {
				return r.Conn == nil || r.Primary != p.ID || r.receives()
			})
			if len(waiting) > 0 && len(waiting) > v.unclaimedLinks(p, waiting) {
				errs = append(errs, fmt.Errorf("%s has not connected to its primary %s, which announces %s. "+
					"Check that address, masterauth and the replica's log",
					names(waiting), p.Addr, waiting[0].primaryAddress()))
			}
		}
		return errors.Join(errs...)
	})
}

// NeverSynced reports whether a replica has not had the data of its shard yet.
func (n *Node) NeverSynced() bool { return n.neverSynced }

// receives reports whether a replica gets data from its primary, or does not tell.
func (n *Node) receives() bool {
	info := n.ReplicationInfo()
	if client.InfoField(info, "master_link_status") != "down" {
		return true
	}
	return client.InfoField(info, "master_sync_in_progress") == "1"
}

// unclaimedLinks counts the replicas that a primary lists, without those that other nodes than the waiting ones account
// for. A replica that waits for a snapshot cannot tell that from a connection attempt, and behind NAT the primary's
// list does not identify it.
func (v *View) unclaimedLinks(p *Node, waiting []*Node) int {
	info := p.ReplicationInfo()
	count := int(client.InfoNumber(info, "connected_slaves") + client.InfoNumber(info, "connected_standbys"))
	for _, r := range v.ReplicasOf(p.ID) {
		if r.Conn != nil && !slices.Contains(waiting, r) && r.hasLink() {
			count--
		}
	}
	return count
}

// hasLink reports whether a replica has a connection to its primary, or does not tell.
func (n *Node) hasLink() bool {
	const stateAt = 3
	linked := []string{"handshake", "sync", "connected"}
	role, _ := n.Conn.Do("ROLE") // An error has no elements.
	return len(role.Elems) <= stateAt || slices.Contains(linked, role.Elems[stateAt].Str)
}

func (n *Node) primaryAddress() string {
	info := n.ReplicationInfo()
	return net.JoinHostPort(client.InfoField(info, "master_host"), client.InfoField(info, "master_port"))
}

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
			return nil, "", nil
		}
		if err != nil {
			return targets[i:], "", err
		}
	}
	return nil, "", nil
}

// AwaitConnections waits until the replicas among new nodes have connected, and warns about the announced addresses of
// those nodes that this machine cannot use.
func (v *View) AwaitConnections(s *Access, added []*Node, warn func(string)) error {
	if err := v.awaitReplicas(s, added); err != nil {
		return err
	}
	problems, warnings := s.EndpointProblems(&View{Nodes: added})
	for _, p := range append(problems, warnings...) {
		warn(p.Text)
	}
	return nil
}

// awaitReplicas waits until replicas have connected to their primaries, but not for their data.
func (v *View) awaitReplicas(s *Access, replicas []*Node) error {
	return s.Await(JoinLimit, func() error {
		var errs []error
		for _, p := range v.Primaries() {
			waiting := slices.DeleteFunc(slices.Clone(replicas), func(r *Node) bool {
				return r.Conn == nil || r.Primary != p.ID || r.receives()
			})
			if len(waiting) > 0 && len(waiting) > p.synchronizing() {
				errs = append(errs, fmt.Errorf("%s has not connected to its primary %s, which announces %s. "+
					"Check that address, masterauth and the replica's log",
					names(waiting), p.Addr, waiting[0].primaryAddress()))
			}
		}
		return errors.Join(errs...)
	})
}

// receives reports whether a replica gets data from its primary, or does not tell.
func (n *Node) receives() bool {
	info := n.ReplicationInfo()
	if client.InfoField(info, "master_link_status") != "down" {
		return true
	}
	return client.InfoField(info, "master_sync_in_progress") == "1"
}

// synchronizing counts the replicas of a primary that have connected, and wait for or load a snapshot. A replica's own
// INFO does not distinguish that from a connection attempt.
func (n *Node) synchronizing() (count int) {
	info := n.ReplicationInfo()
	for i := range int(client.InfoNumber(info, "connected_slaves")) {
		if !strings.Contains(client.InfoField(info, "slave"+strconv.Itoa(i)), "state=online") {
			count++
		}
	}
	return count
}

func (n *Node) primaryAddress() string {
	info := n.ReplicationInfo()
	return net.JoinHostPort(client.InfoField(info, "master_host"), client.InfoField(info, "master_port"))
}

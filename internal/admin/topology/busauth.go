package topology

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// busWarnings reports the nodes that require a password from clients but accept any peer on the cluster bus.
func (s *Access) busWarnings(v *View, users map[*Node]userSet) []Problem {
	var mu sync.Mutex
	var exposed []string
	_ = v.Each(v.Alive(), func(n *Node) error { // a node that cannot be asked gets no warning
		if s.needsPassword(n, users[n]) && n.busIsOpen() {
			mu.Lock()
			defer mu.Unlock()
			exposed = append(exposed, n.Addr)
		}
		return nil
	})
	if len(exposed) == 0 {
		return nil
	}
	slices.Sort(exposed)
	return []Problem{{KindOpenBus, fmt.Sprintf("clients need a password, but the cluster bus has no authentication on %s. "+
		"Anyone who can reach the bus port can join the cluster and take over slots. "+
		"Set cluster-secret (clusternode only) or tls-cluster on every node.", strings.Join(exposed, " "))}}
}

// needsPassword reports whether a node refuses clients that do not authenticate. users is nil if the node did not list them.
func (s *Access) needsPassword(n *Node, users userSet) bool {
	if users != nil {
		return !users["default"].Open()
	}
	if s.Who.Password == "" {
		return false
	}
	c, err := client.Dial(s.Ctx, n.Addr, client.Credentials{TLS: s.Who.TLS})
	if err != nil {
		return false
	}
	defer c.Close()
	defer context.AfterFunc(s.Ctx, c.Close)()
	_, err = c.Do("PING")
	return strings.HasPrefix(client.ErrorReply(err), "NOAUTH")
}

// busAuthentication returns cluster_bus_authentication, which Redis and Valkey do not have.
func (n *Node) busAuthentication() (string, error) {
	info, err := n.Conn.Text("CLUSTER", "INFO")
	return client.InfoField(info, "cluster_bus_authentication"), err
}

// busIsOpen reports whether the node is known to have no authentication on the cluster bus.
func (n *Node) busIsOpen() bool {
	method, err := n.busAuthentication()
	if err != nil {
		return false
	}
	if method != "" {
		return method == "none"
	}
	// Redis, Valkey and the first release of clusternode do not have that field.
	replies, err := n.Conn.All([]string{"CONFIG", "GET", "tls-cluster"}, []string{"CONFIG", "GET", "cluster-secret"})
	return err == nil && client.FieldOf(replies[0], "tls-cluster") != "yes" && client.FieldOf(replies[1], "cluster-secret") == ""
}

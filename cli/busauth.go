package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// busWarnings reports the nodes that require a password from clients but accept any peer on the cluster bus.
func (s *access) busWarnings(v *view, users map[*node]userSet) []problem {
	var mu sync.Mutex
	var exposed []string
	_ = v.each(v.alive(), func(n *node) error { // a node that cannot be asked gets no warning
		if s.needsPassword(n, users[n]) && n.busIsOpen() {
			mu.Lock()
			defer mu.Unlock()
			exposed = append(exposed, n.addr)
		}
		return nil
	})
	if len(exposed) == 0 {
		return nil
	}
	slices.Sort(exposed)
	return []problem{{kindOpenBus, fmt.Sprintf("clients need a password, but the cluster bus has no authentication on %s. "+
		"Anyone who can reach the bus port can join the cluster and take over slots. "+
		"Set cluster-secret (clusternode only) or tls-cluster on every node.", strings.Join(exposed, " "))}}
}

// needsPassword reports whether a node refuses clients that do not authenticate. users is nil if the node did not list them.
func (s *access) needsPassword(n *node, users userSet) bool {
	if users != nil {
		return !users["default"].open()
	}
	if s.who.Password == "" {
		return false
	}
	c, err := client.Dial(s.ctx, n.addr, client.Credentials{TLS: s.who.TLS})
	if err != nil {
		return false
	}
	defer c.Close()
	defer context.AfterFunc(s.ctx, c.Close)()
	_, err = c.Do("PING")
	return strings.HasPrefix(client.ErrorReply(err), "NOAUTH")
}

// busIsOpen reports whether the node is known to have no authentication on the cluster bus.
func (n *node) busIsOpen() bool {
	info, err := n.conn.Text("CLUSTER", "INFO")
	if err != nil {
		return false
	}
	if method := client.InfoField(info, "cluster_bus_authentication"); method != "" {
		return method == "none"
	}
	// Redis, Valkey and the first release of clusternode do not have that field.
	replies, err := n.conn.All([]string{"CONFIG", "GET", "tls-cluster"}, []string{"CONFIG", "GET", "cluster-secret"})
	return err == nil && client.FieldOf(replies[0], "tls-cluster") != "yes" && client.FieldOf(replies[1], "cluster-secret") == ""
}

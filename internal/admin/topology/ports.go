package topology

import (
	"strings"

	"clusternode/internal/admin/client"
)

// MigrateAddress returns the address at which from reaches n with MIGRATE. A node reports the ports that match this
// program's connection, but MIGRATE uses TLS if the source has tls-cluster. The two differ only on nodes with both ports.
func (n *Node) MigrateAddress(from *Node) (host, port string) {
	host, port = n.reachedAt(from)
	if from.migrateField == "" {
		from.migrateField = from.askMigrateField()
	}
	if from.migrateField == portField(from.Conn.Secure) || n.Conn == nil {
		return host, port
	}
	own := n.announced.portFor(from.migrateField == portField(true))
	if own != "" && (from.knows(n) || !n.seenFromOutside()) {
		return host, own
	}
	if n.otherPort == "" {
		n.otherPort = n.askPort(from.migrateField)
	}
	if n.otherPort == "" {
		return host, port // MIGRATE will fail, and its error names tls-cluster.
	}
	return host, n.otherPort
}

// portField returns the field of CLUSTER SHARDS that holds a TLS port or a plain one.
func portField(secure bool) string {
	if secure {
		return "tls-port"
	}
	return "port"
}

// askMigrateField returns the kind of port that the node's MIGRATE needs. If the node does not tell, it is that of the connection.
func (n *Node) askMigrateField() string {
	info, _ := n.Conn.Text("CLUSTER", "INFO") // A standalone server refuses it.
	if method := client.InfoField(info, "cluster_bus_authentication"); method != "" {
		return portField(strings.Contains(method, "tls"))
	}
	if v, err := n.Conn.Do("CONFIG", "GET", "tls-cluster"); err == nil {
		return portField(client.FieldOf(v, "tls-cluster") == "yes")
	}
	return portField(n.Conn.Secure)
}

// askPort returns one of the node's own ports, or "" if it has none of that kind.
func (n *Node) askPort(field string) string {
	shards, _ := n.Conn.Do("CLUSTER", "SHARDS") // An error has no elements.
	for _, shard := range shards.Elems {
		for _, list := range shard.Elems {
			for _, member := range list.Elems {
				if client.FieldOf(member, "id") == n.ID {
					return client.FieldOf(member, field)
				}
			}
		}
	}
	return ""
}

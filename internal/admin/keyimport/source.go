package keyimport

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// ErrClusterSource is in the chain of the error for a source that is a cluster node.
var ErrClusterSource = errors.New("a cluster node, and import needs a standalone server")

// Source is the standalone server that has the keys.
type Source struct {
	node  *topology.Node // Its Keys are those of database 0.
	sizes map[int]int    // the number of keys in each of the other databases
}

// Addr returns the address of the source.
func (s *Source) Addr() string { return s.node.Addr }

// Close closes the connection to the source.
func (s *Source) Close() { s.node.Conn.Close() }

// OpenSource connects to a server and counts its keys. It fails unless the server is a standalone primary.
func OpenSource(ctx context.Context, addr string, who client.Credentials) (*Source, error) {
	c, err := client.Dial(ctx, addr, who)
	if err != nil {
		return nil, err
	}
	n := &topology.Node{Addr: addr, Conn: c}
	info, err := c.Info()
	switch {
	case err != nil:
	case strings.Contains(info, "cluster_enabled:1"):
		err = fmt.Errorf("%s is %w", addr, ErrClusterSource)
	case topology.IsProxyPort(info):
		err = fmt.Errorf("%s is the proxy port of a cluster, and import needs a standalone server: "+
			"use the sync subcommand to copy from a cluster or from one of its tenants", addr)
	case strings.Contains(info, "role:slave"):
		err = fmt.Errorf("%s is a replica: specify its primary with --from", addr)
	}
	if err == nil {
		info, err = c.KeyspaceInfo("keyspace")
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	c.Endure()
	_, _ = fmt.Sscanf(client.InfoField(info, "db0"), "keys=%d", &n.Keys) // An empty database is not listed.
	return &Source{node: n, sizes: client.ParseKeyspace(info)}, nil
}

// ErrDumpRefused is in the chain of the error for a source that does not allow DUMP.
var ErrDumpRefused = errors.New("the source refuses DUMP")

// refusesMigrate reports whether the source itself has refused MIGRATE. Each service has its own wording.
func refusesMigrate(err error) bool {
	reply, ok := strings.CutPrefix(err.Error(), "MIGRATE: ")
	if !ok || strings.HasPrefix(reply, client.TargetReplied) {
		return false
	}
	return strings.HasPrefix(reply, "ERR ") || strings.HasPrefix(reply, "NOPERM")
}

// checkDump fails if the keys must pass through this tool and the source refuses DUMP. It changes nothing.
func checkDump(source *client.Conn, relayed bool) error {
	_, err := source.Do("DUMP", "clusternode:probe")
	reply := client.ErrorReply(err)
	if reply == "" {
		return err
	}
	onlyThisKey := strings.Contains(reply, "permissions to access")
	if !client.IsForbidden(reply) || onlyThisKey {
		return nil
	}
	if !relayed {
		_, err := source.Do("MIGRATE", "", "0", "", "0", "1", "KEYS") // Without keys, it connects to nothing.
		if !client.IsForbidden(client.ErrorReply(err)) {
			return nil
		}
	}
	reply, _, _ = strings.Cut(reply, "; ") // The advice after that names the options of the target.
	return fmt.Errorf("%w: %.200s", ErrDumpRefused, reply)
}

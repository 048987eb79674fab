//go:build oracle

package cli

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestReplaceAllBinaries follows docs/data/migrating.md: it converts a cluster to clusternode and back.
func TestReplaceAllBinaries(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := createSynced(t, bin, withDebug, "yes", "--cluster-node-timeout", "60000")
		for _, next := range []testserver.Binary{ours, bin} {
			client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(servers)})
			for i := range 100 {
				require.NoError(t, client.RPush(t.Context(), fmt.Sprint("list", i), next.Name).Err())
			}
			require.NoError(t, client.Close())

			primaries, replicas := byRole(t, servers)
			data, ids := digest(t, primaries), nodeIDs(t, servers)
			if servers[0].Binary == ours {
				got := run(t, "call", servers[0].Addr, "CONFIG", "SET", "auto-failover-on-shutdown", "no", "rdb-version", "10")
				require.Zero(t, got.status, got)
			}
			shutDown(t, primaries)
			shutDown(t, replicas)
			for _, s := range servers {
				require.NoError(t, s.RestartAs(next))
			}
			poll.Until(t, func() bool { return isHealthy(servers) })

			got := run(t, "check", servers[0].Addr)
			require.Zero(t, got.status, got)
			primariesNow, _ := byRole(t, servers)
			require.Equal(t, addresses(primaries), addresses(primariesNow))
			require.Equal(t, ids, nodeIDs(t, servers))
			require.Equal(t, data, digest(t, primaries))
		}
	})
}

func byRole(t *testing.T, servers []*testserver.Server) (primaries, replicas []*testserver.Server) {
	for _, s := range servers {
		info, err := s.Do("INFO", "replication")
		require.NoError(t, err)
		if client.InfoField(info.Str, "role") == "master" {
			primaries = append(primaries, s)
		} else {
			replicas = append(replicas, s)
		}
	}
	return primaries, replicas
}

func nodeIDs(t *testing.T, servers []*testserver.Server) (ids []string) {
	for _, s := range servers {
		id, err := s.Do("CLUSTER", "MYID")
		require.NoError(t, err)
		ids = append(ids, id.Str)
	}
	return ids
}

func shutDown(t *testing.T, servers []*testserver.Server) {
	for _, s := range servers {
		reply, _ := s.Do("SHUTDOWN", "SAVE") // success closes the connection
		require.False(t, reply.IsError(), reply.Str)
		<-s.Exited()
	}
}

// isHealthy reports whether every node sees the cluster as ok and every replica is connected.
func isHealthy(servers []*testserver.Server) bool {
	for _, s := range servers {
		state, err := s.Do("CLUSTER", "INFO")
		if err != nil || client.InfoField(state.Str, "cluster_state") != "ok" {
			return false
		}
		info, err := s.Do("INFO", "replication")
		if err != nil || client.InfoField(info.Str, "master_link_status") == "down" {
			return false
		}
	}
	return true
}

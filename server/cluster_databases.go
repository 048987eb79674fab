package server

import (
	"fmt"

	"clusternode/internal/command/errtext"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/slots"
)

// initDatabases reads cluster-databases and cluster-pinned-from, and returns the options of the keyspace.
func (s *Server) initDatabases(tenantData bool) keyspace.Options {
	if s.cfg.Bool("cluster-enabled") {
		s.env.ClusterDatabases = int(s.cfg.Int("cluster-databases"))
		s.env.Pinning = slots.Pinning(s.cfg.Int("cluster-pinned-from"))
	} else if !tenantData {
		s.env.Pinning = keyspace.FoldingFor(int(s.cfg.Int("io-threads")))
		return keyspace.Options{Databases: int(s.cfg.Int("databases")), Pinning: s.env.Pinning, Prune: true}
	}
	if s.env.ClusterDatabases > 1 {
		return keyspace.Options{Databases: s.env.ClusterDatabases, Pinning: s.env.Pinning, Tenants: true, Prune: true}
	}
	return keyspace.Options{Databases: int(s.cfg.Int("databases")), Tenants: true, Prune: true} // a cluster node uses only the first
}

// checkLoadedDatabases refuses loaded keys that no client could select.
func (s *Server) checkLoadedDatabases() error {
	if s.ks.HasTenantKeys() {
		if err := s.snaps.CheckDB(slots.FirstTenantDB); err != nil {
			return err
		}
	}
	if last := s.ks.LastUsedDB(); s.env.ClusterDatabases == 1 && last > 0 {
		s.log.Warning("Database %d has keys: set cluster-databases to at least %d to load them", last, last+1)
		return errtext.Wording("You can't have keys in a DB different than DB 0 when in Cluster mode. Exiting.")
	} else if s.bus != nil {
		return s.bus.CheckPinnedData(last)
	}
	return nil
}

// refuseFewerDatabases returns the error for a replica that may lack some of this node's databases, or "".
func (s *Server) refuseFewerDatabases(r *replication.Replconf) string {
	n := s.env.ClusterDatabases
	switch {
	case r != nil && r.Standalone() && (len(s.env.Tenants.All()) > 0 || s.ks.HasTenantKeys()):
		return "ERR This cluster has tenants, whose databases only its own nodes can replicate. Use 'clusternode cluster sync' to copy data to another server."
	case n > 1 && r != nil && r.ClusterDatabases >= n && slots.Pinning(r.PinnedFrom).Among(n) != s.env.Pinning:
		return fmt.Sprintf("ERR The replica has cluster-pinned-from %d, but its master has %d. Restart them with the same value.", r.PinnedFrom, s.env.Pinning)
	case n <= 1 || r == nil || r.ClusterDatabases >= n:
	case r.ClusterDatabases > 0:
		return fmt.Sprintf("ERR The replica has fewer databases than its master. Restart it with cluster-databases %d.", n)
	case r.Port != 0 && !r.RDBOnly && !r.SentVersion():
		// A cluster node of the first release cannot be told from a standalone replica that sends no version.
		if id := s.bus.node.View().NodeWithFewerDatabases(); id != "" {
			return fmt.Sprintf("ERR The replica may be node %s, which has fewer databases than this master. Upgrade that node and restart it with cluster-databases %d.", id, n)
		}
	}
	return ""
}

// HasKeysOutsideDB0 implements cluster.Keyspace. Any slot may have such keys while data is being loaded.
func (h memberHost) HasKeysOutsideDB0(slot slots.Slot) bool {
	if !h.s.life.isLoaded() {
		return true
	}
	for db, p := range h.s.ks.SlotParts(slot) {
		if db > 0 && p.Len() > 0 {
			return true
		}
	}
	return false
}

package server

import (
	"fmt"
	"time"

	"clusternode/cluster"
	"clusternode/internal/errtext"
	"clusternode/replication"
	"clusternode/slots"
)

// initDatabases reads cluster-databases and returns the number of databases of the keyspace.
func (s *Server) initDatabases() int {
	if s.cfg.Bool("cluster-enabled") {
		s.env.ClusterDatabases = int(s.cfg.Int("cluster-databases"))
	}
	if s.env.ClusterDatabases > 1 {
		return s.env.ClusterDatabases
	}
	return int(s.cfg.Int("databases")) // a cluster node uses only the first
}

// checkLoadedDatabases refuses loaded keys that no client could select.
func (s *Server) checkLoadedDatabases() error {
	if last := s.ks.LastUsedDB(); s.env.ClusterDatabases == 1 && last > 0 {
		s.log.Warning("Database %d has keys: set cluster-databases to at least %d to load them", last, last+1)
		return errtext.Wording("You can't have keys in a DB different than DB 0 when in Cluster mode. Exiting.")
	}
	return nil
}

// refuseFewerDatabases returns the error for a replica that may lack some of this node's databases, or "".
func (s *Server) refuseFewerDatabases(r *replication.Replconf) string {
	n := s.env.ClusterDatabases
	switch {
	case n <= 1 || r == nil || r.ClusterDatabases >= n:
	case r.ClusterDatabases > 0:
		return fmt.Sprintf("ERR The replica has fewer databases than its master. Restart it with cluster-databases %d.", n)
	case r.Port != 0 && !r.RDBOnly:
		// A cluster node of an older release cannot be told from a standalone replica.
		if id := s.bus.node.View().NodeWithFewerDatabases(); id != "" {
			return fmt.Sprintf("ERR The replica may be node %s, which has fewer databases than this master. Upgrade that node and restart it with cluster-databases %d.", id, n)
		}
	}
	return ""
}

// noteLeftovers remembers slots whose key-by-key migration ended while keys were left outside
// database 0. A tool that knows only database 0 does that.
func (b *bus) noteLeftovers(was, v *cluster.View) {
	if b.s.env.ClusterDatabases <= 1 {
		return
	}
	for slot := range b.leftovers.Range {
		if v.Table.Mine(slot.(slots.Slot)) {
			b.leftovers.Delete(slot)
		}
	}
	for _, slot := range v.LostWhileMigrating(was) {
		if b.s.ks.SlotSize(slot) > b.s.ks.CountKeys(slot) {
			b.leftovers.Store(slot, nil)
		}
	}
}

// keepLeftovers marks those of the lost slots that noteLeftovers found as importing. That
// saves their keys from deletion, and cluster check reports them.
func (b *bus) keepLeftovers(lost *slots.Set) {
	for slot := range lost.All() {
		if _, found := b.leftovers.LoadAndDelete(slot); !found {
			continue
		}
		err := b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			t := b.latest.Load().Table
			if t.Owner(slot) == slots.NoNode {
				return errtext.Wording("the slot has no owner")
			}
			return m.SetSlotImporting(now, slot, t.Node(t.Owner(slot)).ID, 0)
		})
		if err != nil {
			b.s.log.Warning("Slot %d was reassigned before all its databases were migrated, and its keys cannot be kept: %v", slot, err)
			continue
		}
		b.s.log.Warning("Slot %d was reassigned before all its databases were migrated. Keeping its keys: run 'clusternode cluster fix' to move them.", slot)
	}
}

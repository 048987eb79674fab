package member

import (
	"clusternode/internal/observe/health"
)

// Health adds what the cluster knows to the facts of a node, and judges them. digests returns those of the server.
func (b *Member) Health(f *health.Facts, digests func() map[string]string) *health.Report {
	v := b.node.View()
	d, c := v.Durability(), v.Condition()
	f.Synchronous, f.InSync, f.InSyncReplicas, f.WaitsFor = !d.Async(), d.Member, len(d.Replicas), d.WaitsFor
	f.Down, f.Voters, f.Unlinked, f.OpenSlots = c.Down, c.Voters, c.Unlinked, c.OpenSlots
	f.NoFailover, f.BusExposed = b.cfg.Bool("cluster-replica-no-failover"), b.exposed()
	if err := b.node.SaveError(); err != nil {
		f.NodesConfError = err.Error()
	}
	return &health.Report{Findings: f.Findings(), Shard: v.MyShardID(), Setting: b.cfg.String, Digests: func() map[string]string {
		if v.KnownNodes() == 1 && v.Table.Assigned() == 0 { // it has joined no cluster yet
			return nil
		}
		all := digests()
		all["cluster-databases"], all["topology"] = b.cfg.String("cluster-databases"), v.TopologyDigest()
		return all
	}}
}

package member

import "clusternode/internal/datasafety/lineage"

// ServingShards is cluster.View.ServingShards for the current view.
func (b *Member) ServingShards() (shards []lineage.Shard, settled bool) {
	return b.node.View().ServingShards()
}

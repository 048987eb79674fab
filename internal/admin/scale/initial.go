package scale

import (
	"cmp"
	"fmt"
	"time"

	"clusternode/internal/admin/topology"
)

// CheckInitial waits up to limit for the autopilot of a cluster that has just been installed. It returns an error if
// the nodes have started from the disks of a larger cluster, because those that are missing may have the only copy of a shard.
func CheckInitial(a *topology.Access, addr string, r Request, limit time.Duration) error {
	if _, err := topology.ParseTarget(addr); err != nil {
		return err
	}
	var stored topology.Goal
	err := a.Await(limit, func() error {
		c, err := Connect(a, addr)
		if err != nil {
			return err
		}
		defer c.Close()
		stored = c.Status().Goal
		return c.checkStarted()
	})
	if err != nil {
		return err
	}
	wanted := topology.Goal{Shards: *cmp.Or(r.Shards, &stored.Shards), Replicas: *cmp.Or(r.Replicas, &stored.Replicas)}
	if wanted.Nodes() < stored.Nodes() {
		return fmt.Errorf("the nodes belong to an existing cluster of %d nodes. Install it with shards=%d and replicas=%d, and then scale in",
			stored.Nodes(), stored.Shards, stored.Replicas)
	}
	return nil
}

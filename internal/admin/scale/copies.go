package scale

import (
	"fmt"
	"strconv"

	"clusternode/internal/admin/topology"
)

const minCopiesDirective = "cluster-min-in-sync-replicas"

// judgeCopies compares a smaller number of replicas with the number that a write needs. Lowering that weakens a
// guarantee, so it is left to the operator.
func (c *Cluster) judgeCopies(p *Plan) error {
	if p.To.Replicas >= p.From.Replicas {
		return nil
	}
	var text string
	_ = c.do(func() (err error) { // The user may lack the permission.
		text, err = c.node.Conn.ConfigValue(minCopiesDirective)
		return err
	})
	needed, _ := strconv.Atoi(text) // 0 if it is unknown
	lower := topology.CommandLine(c.access.Flags, "call", c.entry,
		"CLUSTER", "CONFIG", "SET", minCopiesDirective, strconv.Itoa(max(p.To.Replicas-1, 0)))
	switch {
	case p.To.Replicas < needed:
		return fmt.Errorf("nothing was changed, because %s is %d, so the shards would refuse all writes. "+
			"Lower it first:%s", minCopiesDirective, needed, lower)
	case p.To.Replicas == needed && needed > 0:
		p.Warning = fmt.Sprintf("%s is %d, so a shard will refuse writes while any of its nodes is down or restarts. "+
			"To go on with fewer copies then, run:%s", minCopiesDirective, needed, lower)
	}
	return nil
}

package scale

import (
	"errors"
	"slices"
	"time"

	"clusternode/internal/admin/topology"
)

// awaitedEvery is the pause between two calls of checkAwaited in a wait. Each connects to all nodes.
const awaitedEvery = 3 * time.Second

// checkAwaited fails if a restarted primary does not serve without one of these nodes, which are given by ID or name.
// The autopilot would wait for ever, because only an operator may accept the loss of acknowledged writes.
func (c *Cluster) checkAwaited(nodes []string) error {
	var absent []string
	for _, l := range c.node.Peers {
		named := slices.Contains(nodes, l.ID) || slices.Contains(nodes, c.node.Names.Of(l.ID))
		if named && unreachable(l) {
			absent = append(absent, l.ID)
		}
	}
	if len(absent) == 0 {
		return nil
	}
	v, err := c.access.LookBriefly(c.node.Addr)
	if err != nil {
		return nil // the next poll tries another member
	}
	defer v.Close()
	for _, n := range v.Nodes {
		if advice := v.LossAdvice(n); advice != "" && slices.Contains(absent, n.ID) {
			return errors.New(n.Addr + " cannot be removed yet. " + advice)
		}
	}
	return nil
}

func unreachable(l topology.Line) bool { return l.Has("fail") || l.Has("fail?") || !l.Linked }

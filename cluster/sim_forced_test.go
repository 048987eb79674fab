package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// forcedPromotion is a CLUSTER FAILOVER FORCE or TAKEOVER that succeeded. Its slots may have two primaries until the leases
// that were valid at that moment have expired.
type forcedPromotion struct {
	node  *simNode
	epoch uint64
	slots slots.Set
	until time.Duration
}

// noteForced records a node's forced promotion once.
func (s *sim) noteForced(n *simNode) {
	m := n.m
	if !m.self.rec.Forced || slices.ContainsFunc(s.forced, func(f forcedPromotion) bool { return f.node == n && f.epoch == m.failover.deposedBy }) {
		return
	}
	var lease time.Duration
	for _, o := range s.nodes {
		lease = max(lease, o.cfg.lease())
	}
	s.forced = append(s.forced, forcedPromotion{n, m.failover.deposedBy, m.self.slots, s.now + lease})
}

// leaseOverridden reports whether a recent forced promotion covers the slot.
func (s *sim) leaseOverridden(slot slots.Slot) bool {
	return slices.ContainsFunc(s.forced, func(f forcedPromotion) bool { return s.now < f.until && f.slots.Has(slot) })
}

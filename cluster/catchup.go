package cluster

import "clusternode/internal/datasafety/recency"

// A primary keeps the writes of a full resynchronization on disk, so a replica may be gigabytes behind when its link
// comes up. Until it has caught up, its data counts as too old for an automatic failover, and not as a copy for the autopilot.

const (
	// maxCatchUpLag is the lag, in bytes, up to which such a replica is usable. Redis' default output buffer limit
	// allows as much.
	maxCatchUpLag = 256 << 20
	// caughtUpLag is the lag at which a primary stops using the disk. Until then, the replica can fall far behind again.
	caughtUpLag = 4 << 20
)

// catchUpState follows a replica from its last full resynchronization until it has caught up.
type catchUpState struct {
	fullSyncs int64 // the last Data.FullSyncs
	pending   bool
	reported  Position // the primary's last known position, which outlasts a restart until it has loaded its files
	target    int64    // the last such offset in the replica's history; 0 unless pending
}

// track is called with each new Data. p is the primary of self, or nil.
func (c *catchUpState) track(d *Data, self, p *node) {
	if self.primary() {
		*c = catchUpState{fullSyncs: c.fullSyncs}
		return
	}
	if d.FullSyncs > c.fullSyncs {
		*c = catchUpState{fullSyncs: d.FullSyncs, pending: true, reported: c.reported}
	}
	if p != nil && !p.loading && p.history != 0 {
		c.reported = Position{p.history, p.pulse.offset.Load()}
	}
	if c.pending && c.reported.History == d.History {
		c.target = c.reported.Offset
	}
}

// notePrimaryHeartbeat ends the catch-up if the lag is small. Between heartbeats, the lag seems smaller than it is.
func (c *catchUpState) notePrimaryHeartbeat(h *heartbeat, d *Data) {
	if !h.loading && h.history == d.History && h.offset-d.Offset <= caughtUpLag {
		c.pending = false
		c.target = 0
	}
}

// behind reports whether a replica at this offset is catching up, and lacks over maxCatchUpLag.
func (c catchUpState) behind(offset int64) bool { return c.target-offset > maxCatchUpLag }

// hasOlderCandidate reports whether a replica with even older data would be elected, such as one that still waits for its
// snapshot. Holding this replica back would then lose more. Older releases do not announce that an empty replica is ineligible.
func (c shardCopies) hasOlderCandidate(p *node) bool {
	return c.anyReplica(p, func(n *node) bool {
		return n.stands() && !n.copy.fromFiles && n.pulse.offset.Load() > 0 && c.rank(n) == recency.Older
	})
}

// FarBehind reports whether this node is a replica that, at this offset, lacks over 256 MiB of its primary's stream.
func (v *View) FarBehind(offset int64) bool {
	p := v.nodes[v.self].primaryIs
	return p >= 0 && p != v.self && v.nodes[p].pulse.offset.Load()-offset > maxCatchUpLag
}

package cluster

// A primary keeps the writes of a full resynchronization on disk, so a replica may be gigabytes behind when its link
// comes up. Until it has caught up, its data counts as too old for an automatic failover, and not as a copy for the autopilot.

// maxCatchUpLag is the lag, in bytes, up to which a replica counts as caught up. Redis' default output buffer limit
// allows as much.
const maxCatchUpLag = 256 << 20

// catchUpState follows a replica from its last full resynchronization until it has caught up.
type catchUpState struct {
	fullSyncs int64 // the last Data.FullSyncs
	pending   bool
	target    int64 // the primary's last known offset; 0 unless pending
}

// track is called with each new Data. p is the primary of self, or nil.
func (c *catchUpState) track(d *Data, self, p *node) {
	if self.primary() {
		*c = catchUpState{fullSyncs: c.fullSyncs}
		return
	}
	if d.FullSyncs > c.fullSyncs {
		*c = catchUpState{fullSyncs: d.FullSyncs, pending: true}
	}
	// The offset of a primary that is loading its files says nothing yet, so the target stays.
	if !c.pending || p == nil || p.loading || p.history != d.History {
		return
	}
	c.target = p.pulse.offset.Load()
	if !c.behind(d.Offset) {
		*c = catchUpState{fullSyncs: c.fullSyncs}
	}
}

// behind reports whether a replica at this offset has not caught up yet.
func (c catchUpState) behind(offset int64) bool { return c.target-offset > maxCatchUpLag }

// FarBehind reports whether this node is a replica that, at this offset, lacks over 256 MiB of its primary's stream.
func (v *View) FarBehind(offset int64) bool {
	p := v.nodes[v.self].primaryIs
	return p >= 0 && p != v.self && v.nodes[p].pulse.offset.Load()-offset > maxCatchUpLag
}

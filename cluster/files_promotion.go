package cluster

// A promoted replica gets its new replication ID after nodes.conf has recorded the promotion. In an asynchronous shard,
// it accepts writes before a second save has recorded that ID. After a crash in between, its replicas have the newest
// data under an ID that it does not know. The first save therefore includes the offset at which that ID begins.

// pendingPromotion lasts from a takeover until the new replication ID is among the node's histories.
type pendingPromotion struct {
	firstOffset int64  // the least offset of data with the new ID; 0: no ID is missing
	from        uint32 // the ID that the node had as a replica; not saved
}

// beginPromotion is called when this replica replaces p.
func (m *Machine) beginPromotion(p *node) {
	if m.data.Synced && !p.rec.sync.on() {
		m.files.promotion = pendingPromotion{firstOffset: m.data.Offset + 1, from: m.data.Next}
	}
}

// endPromotion is called when a primary has added d.Next to its histories. Its server may still be a replica.
func (m *Machine) endPromotion(d *Data) {
	if p := &m.files.promotion; p.firstOffset != 0 && !d.Synced && d.Next != p.from {
		*p = pendingPromotion{}
		m.save(true)
	}
}

// stageAt is stage for data that ends at an offset. It takes the missing ID of a promotion for the latest.
func (c shardCopies) stageAt(history uint32, offset int64) int {
	stage, first := c.stage(history), c.files.promotion.firstOffset
	if stage == 0 && first != 0 && offset >= first {
		return len(c.dataset.histories) + 1
	}
	return stage
}

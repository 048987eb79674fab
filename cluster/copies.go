package cluster

import (
	"encoding/binary"
	"slices"

	"clusternode/internal/datasafety/recency"
)

// Package recency orders the copies of a shard's data. This file describes them for it: this node's copy from Data and
// nodes.conf, and the others from their heartbeats.

// shardCopies is the part of Machine that knows the copies of its shard's data.
type shardCopies struct {
	*core
	files *provenance
}

func (m *Machine) copies() shardCopies { return shardCopies{&m.core, &m.files} }

// copyFlags is what a heartbeat says about the sender's data, besides its position. Older releases set none.
type copyFlags struct {
	fromFiles  bool       // see shardCopies.running
	edited     bool       // Data.Edited
	ineligible bool       // see Machine.whyIneligible
	drained    drainState // only for a primary that is loading, see addFor
	fitness
}

// addFor sets the flags of a heartbeat from self to n that older releases would reject. The record that announces a
// capability must be that of the process on the link, which is linked.
func (f *copyFlags) addFor(n *node, linked Boot, self *node, d *Data) {
	if n.rec.Version.Boot != linked {
		return
	}
	if n.rec.Capabilities.Has(capFitness) {
		f.fitness = self.copy.fitness
	}
	switch {
	case n.id != self.rec.Primary || !n.loading || !n.rec.Capabilities.Has(capEarlyFailover) || d.Receiving:
	case d.Differs:
		f.drained = drainedDiffers
	default:
		f.drained = drainedIntact
	}
}

// originMessage is the body of kindOrigin. It precedes a heartbeat within a shard if the receiver may not know the
// sender's replication ID.
type originMessage struct {
	history    uint32
	resumed    uint32 // see recency.Copy
	generation recency.Generation
}

func (o originMessage) append(b []byte) []byte {
	b = append(b, byte(kindOrigin))
	b = binary.BigEndian.AppendUint32(b, o.history)
	b = binary.BigEndian.AppendUint32(b, o.resumed)
	b = binary.BigEndian.AppendUint64(b, o.generation.Epoch)
	b = binary.BigEndian.AppendUint64(b, o.generation.Boot)
	if o.generation.Promotion != 0 { // then every member has CapRegions
		b = binary.BigEndian.AppendUint64(b, o.generation.Promotion)
	}
	return b
}

func parseOrigin(body []byte) (originMessage, error) {
	r := reader{b: body}
	o := originMessage{r.u32(), r.u32(), recency.Generation{Epoch: r.u64(), Boot: r.u64()}}
	if len(r.b) > 0 {
		o.generation.Promotion = r.u64()
	}
	return o, r.end()
}

// sendOrigin is called before each heartbeat to n. A shard whose nodes are all synchronized sends nothing.
func (c shardCopies) sendOrigin(n *node) {
	agrees := n.history == c.data.History && !n.copy.fromFiles && n.dataBoot == c.ends[n.id].boot
	if agrees || n.rec.Shard != c.self.rec.Shard {
		return
	}
	if o := c.files.origins.describe(c.data.History, c.data.Offset); o.generation.Known() {
		c.send(n.id, kindOrigin, o.append(nil))
	}
}

// running reports whether this process has served its data, or has received it from its primary's stream. Otherwise it
// has only loaded files, which may be of any age.
func (c shardCopies) running() bool { return c.files.live }

// answers reports whether the current incarnation of a node is reachable, and has said what data it has.
func (c shardCopies) answers(n *node) bool {
	return n.link && !c.silent(n) && !n.loading && n.dataBoot == c.ends[n.id].boot
}

// local describes this node's data.
func (c shardCopies) local() recency.Copy {
	d, loaded := &c.data, c.files.loaded
	history := d.History
	// A primary without a replication stream stays at offset 0, so only its file tells whether it has data.
	onlyFile := d.Offset == 0 && c.self.primary() && loaded.hasKeys
	if onlyFile {
		history = loaded.history
	}
	own := c.copyAt(d.Offset, c.files.origins.describe(history, d.Offset), copyFlags{fromFiles: !c.running(), edited: d.Edited})
	own.Empty = own.Empty && !onlyFile
	switch {
	case c.lacksHistories(): // it may have begun an ID before it learned of its rollback
		own.Generation = recency.Generation{}
	case !c.self.primary():
		if c.loadedUnknownFile(history) {
			own.Seen = 0
		}
	case own.Seen != 0:
	case history == d.Next: // FLUSHALL during restart recovery is meant to empty the replicas too
		own.Seen, own.Latest = maxPast+2, true
	default: // the node knows the IDs of all its files, unless an older release has kept the list or the list is full
		knowsIDs := len(c.files.origins) > 0 && len(c.dataset.histories) < maxPast
		incomplete := c.files.unsaved || d.Edited || d.Unplaced
		own.Restored = knowsIDs && !incomplete && !own.Empty
	}
	return own
}

// loadedUnknownFile reports whether an ID is the last of this replica's histories only because its file has that ID.
func (c shardCopies) loadedUnknownFile(history uint32) bool {
	_, received := c.files.origins[history]
	return !c.running() && !received && len(c.files.origins) > 0 && c.stage(history) == len(c.dataset.histories)
}

// of describes the data of another node of this shard.
func (c shardCopies) of(n *node) recency.Copy {
	origin := n.origin
	if origin.history != n.history {
		origin = originMessage{history: n.history}
	}
	its := c.copyAt(n.pulse.offset.Load(), origin, n.copy)
	its.Latest = its.Latest && its.Running // otherwise a replica's file would beat a restored one
	return its
}

func (c shardCopies) copyAt(offset int64, origin originMessage, flags copyFlags) recency.Copy {
	data := recency.Copy{Empty: offset == 0, ID: origin.history, Offset: offset, Running: !flags.fromFiles, Edited: flags.edited}
	if !c.lacksHistories() {
		data.Seen = c.stageAt(data.ID, offset)
	}
	p := c.shardPrimary()
	if p == nil || p.rec.sync.on() { // the guarantee rests only on IDs that are saved before a write is committed
		if p == c.self && !c.lacksHistories() {
			data.Term = p.rec.sync.termOf(origin.generation, data.Seen != 0)
		}
		return data
	}
	data.Resumed, data.Generation = origin.resumed, origin.generation
	switch last := lastOf(c.dataset.histories, 1); {
	case c.lacksHistories():
	case p != c.self && p.history == 0: // this replica has restarted, and has not heard from its primary
		data.Latest = data.Running && c.files.origins.noneAfter(data.Generation)
	case p != c.self:
		data.Latest = data.ID == p.history && !p.copy.fromFiles
	case data.Seen != 0:
		data.Latest = data.Seen >= len(c.dataset.histories)
	case len(last) == 1 && data.Generation.Known(): // this node may have crashed before it saved the ID
		saved := c.files.origins[last[0]].generation
		data.Latest = saved.Known() && data.Generation.Compare(saved) >= 0
	}
	return data
}

// rank says how the data of another node relates to this node's, when one of them has to be chosen.
func (c shardCopies) rank(n *node) recency.Order {
	return recency.CompareOrByOffset(c.of(n), c.local())
}

// compare says how the data of a replica relates to that of this restarted primary.
func (c shardCopies) compare(n *node) recency.Order {
	its, own, set := c.of(n), c.local(), &c.self.rec.sync
	member := set.members.hasID(n.id) || set.former.hasID(n.id)
	// A member of the in-sync set, or a replica of a rolled-back node, may have an ID that this node has not saved.
	// Offsets grow from one ID to the next.
	if (member || c.lacksHistories()) && its.Edited == own.Edited {
		return recency.CompareOrByOffset(its, own)
	}
	// Until the first write under this node's last ID, a synchronized replica reports the one before.
	mayBeIdle := its.Running && its.Seen != 0 && its.Seen == len(c.dataset.histories)-1
	if mayBeIdle && own.Seen == 0 && !set.on() {
		its.Latest = true
	}
	order := recency.Compare(its, own)
	if order == recency.Undecided && set.on() && !member && !own.Edited { // the members have every acknowledged write
		return recency.Older
	}
	if c.cfg.Autopilot.AcceptDataLoss { // no operator is asked
		return recency.CompareOrByOffset(its, own)
	}
	return order
}

// anyReplica reports whether match holds for another replica of p that answers.
func (c shardCopies) anyReplica(p *node, match func(*node) bool) bool {
	return slices.ContainsFunc(c.order, func(n *node) bool {
		return n != c.self && n.rec.Primary == p.id && c.answers(n) && match(n)
	})
}

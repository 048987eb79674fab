package gossip

import (
	"slices"
	"strings"
	"time"

	"clusternode/cluster"
)

// links describes each connected member as Redis does, with one "to" and one
// "from" entry. The bus uses its connections in both directions, so the entries
// stand for directions and not for sockets: "to" accounts for all send buffers.
func (d *driver) links() []cluster.LinkInfo {
	controls := d.mesh.memberLinks()
	slices.SortFunc(controls, func(a, b *link) int { return strings.Compare(a.peer.id, b.peer.id) })
	infos := make([]cluster.LinkInfo, 0, 2*len(controls))
	for _, control := range controls {
		id := control.peer.id
		from := cluster.LinkInfo{Node: id, CreateTime: control.created.UnixMilli(), Events: "r"}
		to := from
		to.Outbound = true
		to.CreateTime = max(to.CreateTime, d.mesh.lastOverflow(id).UnixMilli())
		waiting := d.pubsub.waitingBytes(id)
		to.SendBufAllocated, to.SendBufUsed = waiting, waiting
		for _, l := range []*link{control, d.mesh.bulkNow(id)} {
			if l != nil {
				allocated, used := l.buffered()
				to.SendBufAllocated += allocated
				to.SendBufUsed += used
			}
		}
		if to.SendBufUsed > 0 {
			to.Events = "rw"
		}
		infos = append(infos, to, from)
	}
	return infos
}

// noteOverflow records that messages for a node were dropped while they waited for a bulk link. Redis has
// only one link, and would have closed it for exceeding cluster-link-sendbuf-limit.
func (m *mesh) noteOverflow(id string) {
	m.stats.overflows.Add(1)
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[id]; p != nil {
		p.overflowed = time.Now()
	}
}

// lastOverflow is when the messages for the node last exceeded
// cluster-link-sendbuf-limit. Redis shows that as a new "to" link.
func (m *mesh) lastOverflow(id string) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[id]; p != nil {
		return p.overflowed
	}
	return time.Time{}
}

// waitingBytes is the size of the published messages that wait for a bulk link to the node.
func (t *pubsubState) waitingBytes(id string) int64 {
	t.mu.Lock()
	p := t.peers[id]
	t.mu.Unlock()
	if p == nil {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return int64(p.size)
}

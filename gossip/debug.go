package gossip

import (
	"errors"
	"time"

	"clusternode/cluster"
)

// killPause is how long killed links stay down. Redis reconnects in its next
// cluster cron run, and tests rely on messages being lost until then.
const killPause = 100 * time.Millisecond

var errKilled = errors.New("gossip: closed by DEBUG CLUSTERLINK KILL")

// KillLinks closes the links with a node. They are established again after a short pause.
func (n *Node) KillLinks(id string) {
	m := n.d.mesh
	defer m.kick()
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.peers[id]
	if p == nil {
		return
	}
	p.killedUntil = time.Now().Add(killPause)
	for k := range p.ends {
		end := &p.ends[k]
		if end.link != nil {
			end.link.close(errKilled)
		}
		end.link, end.nextTry = nil, p.killedUntil
	}
	m.forgetLocked(p)
}

// SetPacketFilter makes the node discard the incoming messages that match f.
func (n *Node) SetPacketFilter(f cluster.PacketFilter) error {
	return n.d.do(func(m *cluster.Machine, _ time.Duration) error {
		m.SetPacketFilter(f)
		n.d.pubsub.filter.Store(uint32(f))
		return nil
	})
}

package monitor

import (
	"context"
	"crypto/tls"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/overview"
)

// Watcher polls a cluster for `cluster watch`. Unlike the dashboard, it goes on when its first node fails or leaves.
type Watcher struct{ poller }

// Member is what a node said last.
type Member struct {
	// Own is how it described itself, and Listed how the cluster lists it.
	Own, Listed topology.Line
	Addr        string
	// Heard is when it last replied, or when it was first asked.
	Heard time.Time
	// Info is "" unless its latest poll has succeeded.
	Info    string
	Exports []overview.Migration // atomic slot migrations

	primaryWait time.Duration
}

// NewWatcher begins with the members that seed knows. It polls until ctx ends.
func NewWatcher(ctx context.Context, seed *topology.Node, who client.Credentials) *Watcher {
	w := &Watcher{poller{who: &who, members: map[string]*polled{}}}
	w.ctx, w.fail = context.WithCancelCause(ctx)
	w.source.Entry = func() (string, *tls.Config) { return seed.Addr, who.TLS }
	for _, l := range seed.Peers {
		if !l.Has("handshake") {
			w.topology = append(w.topology, l)
		}
	}
	w.adopt()
	w.lead = w.members[seed.ID]
	w.lead.fixedAddr = seed.Addr
	return w
}

// Poll asks all members, and those that are new. The error says why the watcher has ended.
func (w *Watcher) Poll() (map[string]*Member, error) {
	w.poll(w.all(), false)
	w.poll(w.adopt(), false)
	members := map[string]*Member{}
	for id, p := range w.members {
		m := &Member{Listed: *p.listed, Addr: w.addressOf(p), Heard: p.since}
		if r := p.last; r != nil {
			m.Own, m.Heard, m.Exports = r.own, r.at, r.migrations
			m.primaryWait = r.primaryWait
			if p.err == nil {
				m.Info = r.info
			}
		}
		if m.Info != "" && (w.lead.err != nil || w.lead.last == nil || m.Heard.Sub(w.lead.last.at) > monitorEvery) {
			w.lead = p
		}
		if !p.listed.Has("noaddr") {
			members[id] = m
		}
	}
	return members, context.Cause(w.ctx)
}

// ViewOf makes a view whose connections are not open, and must not be used. answers says which members count as
// reachable.
func ViewOf(members map[string]*Member, answers func(*Member) bool) *topology.View {
	var v topology.View
	var listed []topology.Line
	for _, m := range members {
		n := &topology.Node{Line: m.Listed}
		if answers(m) {
			n.Line, n.Conn, n.Info = m.Own, &client.Conn{}, &m.Info
			n.ReadInfo(m.Info)
			n.PrimaryWait = m.primaryWait
		}
		v.Nodes = append(v.Nodes, n)
		listed = append(listed, m.Listed)
	}
	v.Sort()
	v.MarkRegions()
	if alive := v.Alive(); len(alive) > 0 { // one list stands for the opinions of all
		alive[0].Peers = listed
	}
	return &v
}

package cli

import (
	"context"
	"sync"
	"time"

	"clusternode/internal/overview"
)

const (
	// monitorEvery is the pause between two polls of a small cluster. The size of all CLUSTER NODES replies grows with
	// the square of the number of nodes, so a large cluster is polled less often.
	monitorEvery        = 2 * time.Second
	monitorEveryPerNode = monitorEvery / 60
	// monitorWait is how long a round waits for replies. Later ones count in the next round.
	monitorWait = 400 * time.Millisecond
	// deniedPause limits the entries in the ACL LOG of a node that refuses the user or a command.
	deniedPause = time.Minute
)

// monitor polls a cluster for the dashboard. Its fields belong to the goroutine of Monitor.
type monitor struct {
	ctx    context.Context
	source overview.Source
	sink   overview.Sink
	tasks  sync.WaitGroup

	entry    *polled            // the node that serves the dashboard
	members  map[string]*polled // the other nodes, by ID
	topology []line             // the entry's last CLUSTER NODES reply

	history   []overview.Sample
	settings  settingsCheck
	lastKinds map[string]bool // of the problems that the previous round found
}

// Monitor polls a cluster until ctx ends, and reports its state. It exists for the dashboard, and is not a stable API.
func Monitor(ctx context.Context, source overview.Source, sink overview.Sink) {
	m := newMonitor(ctx, source, sink)
	defer m.tasks.Wait()
	for {
		began := time.Now()
		m.round()
		select {
		case <-ctx.Done():
			return
		case <-time.After(max(m.interval()-time.Since(began), monitorWait)):
		}
	}
}

func newMonitor(ctx context.Context, source overview.Source, sink overview.Sink) *monitor {
	m := &monitor{ctx: ctx, source: source, sink: sink, members: map[string]*polled{}}
	m.entry = m.newPolled("")
	return m
}

func (m *monitor) interval() time.Duration {
	return max(monitorEvery, time.Duration(len(m.topology))*monitorEveryPerNode)
}

// all returns the entry and the other nodes.
func (m *monitor) all() []*polled {
	all := []*polled{m.entry}
	for _, p := range m.members {
		all = append(all, p)
	}
	return all
}

func (m *monitor) round() {
	withSlots := m.sink.WantsSlots()
	m.poll(m.all(), withSlots)
	m.poll(m.adopt(), withSlots)
	now := time.Now()
	v := m.view(now)
	m.checkSettings(v, now)
	m.sink.SetState(m.state(v, now))
	if withSlots {
		m.sink.SetSlots(m.slotValues(now))
	}
}

// poll asks the nodes that are not being asked already, and waits a moment for their replies.
func (m *monitor) poll(nodes []*polled, withSlots bool) {
	var asked []*polled
	for _, p := range nodes {
		select {
		case r := <-p.replies:
			m.take(p, r)
		default:
		}
		if now := time.Now(); !p.asking && !now.Before(p.retryAt) {
			q := m.question(p, withSlots, now)
			p.asking, asked = true, append(asked, p)
			m.tasks.Go(func() { p.replies <- p.link.read(q) })
		}
	}
	enough, cancel := context.WithTimeout(m.ctx, monitorWait)
	defer cancel()
	for _, p := range asked {
		select {
		case r := <-p.replies:
			m.take(p, r)
		case <-enough.Done():
			if len(p.replies) > 0 {
				m.take(p, <-p.replies)
			}
		}
	}
}

// adopt follows the entry's list of nodes, and returns those that are new.
func (m *monitor) adopt() (added []*polled) {
	listed := map[string]bool{}
	for i := range m.topology {
		l := &m.topology[i]
		if l.has("myself") {
			m.entry.listed = l
			continue
		}
		p := m.members[l.ID]
		if p == nil {
			p = m.newPolled(l.ID)
			m.members[l.ID], added = p, append(added, p)
		}
		p.listed, listed[l.ID] = l, true
	}
	for id, p := range m.members {
		if !listed[id] {
			p.link.end()
			delete(m.members, id)
		}
	}
	return added
}

// addressOf is the address by which the cluster knows a node.
func (m *monitor) addressOf(p *polled) string {
	entry, _ := m.source.Entry()
	if p.listed == nil {
		return entry
	}
	return p.listed.address(&node{addr: entry})
}

// dialAddress is where the monitor reaches a node.
func (m *monitor) dialAddress(p *polled) string {
	if p == m.entry {
		entry, _ := m.source.Entry()
		return entry
	}
	return m.addressOf(p)
}

// connect opens a connection that ends with ctx. It always sends AUTH: otherwise the node's client certificate could
// stand for a user with other permissions.
func connect(ctx context.Context, addr string, source overview.Source) (c *conn, disconnect func(), err error) {
	_, secure := source.Entry()
	if c, err = dial(ctx, addr, credentials{tls: secure}); err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, c.close)
	disconnect = func() { stop(); c.close() }
	if _, err = c.do("AUTH", source.User, source.Password); err != nil {
		disconnect()
		return nil, nil, err
	}
	return c, disconnect, nil
}

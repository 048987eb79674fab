package monitor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx"
	"clusternode/internal/observe/health"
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

// poller asks all nodes of a cluster in rounds. Each is asked by a goroutine of its own, so that one that hangs delays
// no other. Its fields belong to one goroutine.
type poller struct {
	ctx    context.Context
	fail   context.CancelCauseFunc
	source overview.Source
	who    *client.Credentials // if set, replaces the user of source, and a poll has only what Watcher needs
	tasks  sync.WaitGroup

	entry    *polled            // the node that serves the dashboard, or nil
	lead     *polled            // the node whose list of members counts
	members  map[string]*polled // the nodes other than entry, by ID
	topology []topology.Line    // the lead's last CLUSTER NODES reply

	events       EventLog
	slotsChanged bool // since the sink last got the values of slots
}

// dashboard polls a cluster for the dashboard. Its fields belong to the goroutine of Run.
type dashboard struct {
	poller
	sink overview.Sink

	history   []overview.Sample
	settings  settingsCheck
	slotsSet  time.Time // when the sink last got the values of slots
	moves     string    // view.moves of the last round
	doubts    topology.SlotDoubts
	movedAt   time.Time                 // when that last changed
	firstSeen map[health.Kind]time.Time // since when every round has found such a problem
}

// Run polls a cluster until ctx ends, and reports its state. It returns why it has ended, which may also be a
// panic.
func Run(ctx context.Context, source overview.Source, sink overview.Sink) error {
	m := newDashboard(ctx, source, sink)
	m.start(func() {
		for m.ctx.Err() == nil {
			began := time.Now()
			m.round()
			netx.Sleep(m.ctx.Done(), max(m.interval()-time.Since(began), monitorWait))
		}
	})
	m.tasks.Wait()
	return context.Cause(m.ctx)
}

func newDashboard(ctx context.Context, source overview.Source, sink overview.Sink) *dashboard {
	m := &dashboard{poller: poller{source: source, members: map[string]*polled{}}, sink: sink}
	m.ctx, m.fail = context.WithCancelCause(ctx)
	m.entry = m.newPolled("")
	m.lead = m.entry
	return m
}

// start runs a task. A panic ends only the monitor, not the server that it runs in.
func (m *poller) start(task func()) {
	m.tasks.Go(func() {
		defer func() {
			if p := recover(); p != nil {
				m.fail(fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
			}
		}()
		task()
	})
}

func (m *dashboard) interval() time.Duration {
	return max(monitorEvery, time.Duration(len(m.topology))*monitorEveryPerNode)
}

// all returns every node.
func (m *poller) all() []*polled {
	var all []*polled
	if m.entry != nil {
		all = append(all, m.entry)
	}
	return slices.AppendSeq(all, maps.Values(m.members))
}

func (m *dashboard) round() {
	withSlots := m.sink.WantsSlots()
	m.poll(m.all(), withSlots)
	m.poll(m.adopt(), withSlots)
	now := time.Now()
	v := m.view(now)
	m.checkSettings(v, now)
	m.sink.SetState(m.state(v, now))
	if withSlots && (m.slotsChanged || now.Sub(m.slotsSet) > slotsEvery) {
		m.slotsChanged, m.slotsSet = false, now
		m.sink.SetSlots(m.slotValues(now))
	}
}

// poll asks the nodes that are not being asked already, and waits a moment for their replies.
func (m *poller) poll(nodes []*polled, withSlots bool) {
	var asked []*pollLink
	ask := func(l *pollLink, q question) {
		if !l.asking {
			l.asking, asked = true, append(asked, l)
			m.start(func() { l.replies <- l.read(q) })
		}
	}
	for _, p := range nodes {
		m.collect(&p.link)
		m.collect(&p.slotsLink)
		now := time.Now()
		if now.Before(p.retryAt) {
			continue
		}
		ask(&p.link, m.question(p, now))
		if withSlots && p.last != nil && !p.last.own.Replica() && p.slots.due(now) && now.After(p.refused[probeSlots].until) {
			ask(&p.slotsLink, m.slotsQuestion(p))
		}
	}
	enough, cancel := context.WithTimeout(m.ctx, monitorWait)
	defer cancel()
	for _, l := range asked {
		select {
		case r := <-l.replies:
			m.take(l, r)
		case <-enough.Done():
			m.collect(l)
		}
	}
}

// collect takes a reply if it has arrived.
func (m *poller) collect(l *pollLink) {
	select {
	case r := <-l.replies:
		m.take(l, r)
	default:
	}
}

// adopt follows the lead's list of nodes, and returns those that are new.
func (m *poller) adopt() (added []*polled) {
	listed := map[string]bool{}
	for i := range m.topology {
		l := &m.topology[i]
		if l.Has("myself") && m.entry != nil {
			m.entry.listed = l
			continue
		}
		p := m.members[l.ID]
		if p == nil {
			p = m.newPolled(l.ID)
			m.members[l.ID], added = p, append(added, p)
		}
		if p.listed != nil && p.listed.Linked != l.Linked { // it may have restarted with other users
			p.retryAt = time.Time{}
		}
		p.listed, listed[l.ID] = l, true
	}
	for id, p := range m.members {
		if !listed[id] {
			p.end()
			delete(m.members, id)
		}
	}
	return added
}

// addressOf is the address by which the cluster knows a node.
func (m *poller) addressOf(p *polled) string {
	entry, _ := m.source.Entry()
	if p.listed == nil || p.fixedAddr != "" {
		return cmp.Or(p.fixedAddr, entry)
	}
	return p.listed.Address(&topology.Node{Addr: entry})
}

// dialAddress is where the monitor reaches a node.
func (m *poller) dialAddress(p *polled) string {
	if p == m.entry {
		entry, _ := m.source.Entry()
		return entry
	}
	return m.addressOf(p)
}

// connect opens a connection that ends with ctx. Without who, it logs in as the user of source, even if that has no
// password: otherwise the node's client certificate could stand for a user with other permissions.
func connect(ctx context.Context, addr string, source overview.Source, who *client.Credentials) (c *client.Conn, disconnect func(), err error) {
	_, secure := source.Entry()
	if c, err = client.Dial(ctx, addr, *cmp.Or(who, &client.Credentials{TLS: secure})); err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, c.Close)
	disconnect = func() { stop(); c.Close() }
	if who != nil {
		return c, disconnect, nil
	}
	// HELLO names the connection without a permission. It is sent alone, so that the error of a node that closes the
	// connection, as at maxclients, is not lost.
	if _, err = c.Do("HELLO", "2", "AUTH", source.User, source.Password, "SETNAME", overview.ClientName); err != nil {
		disconnect()
		return nil, nil, err
	}
	return c, disconnect, nil
}

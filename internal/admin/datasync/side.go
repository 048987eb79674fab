package datasync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// probeLimit is how long a node may take to describe itself. A slower one is left out of that look.
const probeLimit = 3 * time.Second

// primary is what a primary says about itself.
type primary struct {
	addr          string
	runID, replID string
	offset        int64
	slots         slots.Set
	epoch         int64
	migrates      bool // it has an importing or migrating slot
}

// sideNode is a node of a side.
type sideNode struct {
	addr    string
	conn    *client.Conn // nil until it is needed, and after an error
	failing bool         // according to other nodes; outside a cluster, according to a probe

	detached time.Time // since when the standalone primary has not listed it as a replica
	retired  bool      // that was more than rivalLimit ago

	// The result of the last probe.
	err   error
	info  string
	lines []topology.Line
}

// side finds the current primaries of the source or the target. Unlike a view, it lasts through failovers.
type side struct {
	who        client.Credentials
	standalone bool
	info       []string // the command that describes a node

	mu      sync.Mutex           // guards what follows, and is held during I/O
	members map[string]*sideNode // by node ID, or by address if standalone
	current string               // address of the standalone primary
	replID  string               // its replication ID
	settled bool                 // the last look found all primaries
}

func newSide(v *topology.View, who client.Credentials, standalone bool) *side {
	d := &side{who: who, standalone: standalone, members: map[string]*sideNode{}, current: v.Nodes[0].Addr, settled: true}
	d.info = []string{"INFO", "server", "replication", "cluster"}
	for _, n := range v.Nodes {
		d.members[cmp.Or(n.ID, n.Addr)] = &sideNode{addr: n.Addr, failing: n.Conn == nil}
	}
	return d
}

func (d *side) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, m := range d.members {
		m.disconnect()
	}
}

func (m *sideNode) disconnect() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

// use calls f with the member's connection.
func (m *sideNode) use(ctx context.Context, who client.Credentials, f func(*client.Conn) error) (err error) {
	if m.conn == nil {
		ctx, cancel := context.WithTimeout(ctx, probeLimit)
		defer cancel()
		if m.conn, err = client.Dial(ctx, m.addr, who); err != nil {
			return err
		}
	}
	if err = f(m.conn); err != nil {
		m.disconnect()
	}
	return err
}

// each calls f for the nodes at the given addresses, concurrently.
func (d *side) each(ctx context.Context, addrs []string, f func(*client.Conn) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	errs := make([]error, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		m := &sideNode{addr: addr}
		defer m.disconnect()
		for _, known := range d.members {
			if known.addr == addr && known.conn != nil {
				m = known
			}
		}
		all.Go(func() { errs[i] = m.use(ctx, d.who, f) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// probe asks a node to describe itself.
func (d *side) probe(ctx context.Context, m *sideNode) {
	commands := [][]string{d.info, {"CLUSTER", "INFO"}, {"CLUSTER", "NODES"}}
	if d.standalone {
		commands = commands[:1]
	}
	m.err = m.use(ctx, d.who, func(c *client.Conn) error {
		replies, err := c.Exchange(probeLimit, commands)
		if err != nil {
			return err
		}
		for _, v := range replies {
			if v.IsError() {
				return c.Refused(v.Str)
			}
		}
		if m.info = replies[0].Str; !d.standalone {
			m.info += "\n" + replies[1].Str
			m.lines, err = topology.ParseNodes(replies[2].Str)
			m.lines = topology.InNetworkOf(c, m.lines, m.info)
		}
		if err == nil && client.InfoField(m.info, "role") == "" {
			var more string
			more, err = c.HelloFields()
			m.info += more
		}
		return err
	})
}

func (m *sideNode) isPrimary() bool {
	return m.err == nil && client.InfoField(m.info, "role") == "master"
}

func (m *sideNode) asPrimary() primary {
	return primary{
		addr: m.addr, runID: client.InfoField(m.info, "run_id"), replID: client.InfoField(m.info, "master_replid"),
		offset: client.InfoNumber(m.info, "master_repl_offset"),
	}
}

// primaries returns the primaries, including those without slots. Every slot has exactly one owner among them.
// Errors are transient.
func (d *side) primaries(ctx context.Context) (found []primary, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.standalone {
		found, err = d.standalonePrimary(ctx)
	} else {
		found, err = d.clusterPrimaries(ctx)
	}
	d.settled = err == nil
	return found, Transient(err)
}

// awaitPrimaries is like primaries, but waits a little for a failover.
func (d *side) awaitPrimaries(ctx context.Context) ([]primary, error) {
	for deadline := time.Now().Add(client.Timeout); ; time.Sleep(syncPollInterval) {
		found, err := d.primaries(ctx)
		if err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return found, err
		}
	}
}

func (d *side) clusterPrimaries(ctx context.Context) ([]primary, error) {
	var all sync.WaitGroup
	for _, m := range d.members {
		if m.failing && d.settled { // It would only delay the look.
			m.err = fmt.Errorf("%s is failing", m.addr)
			continue
		}
		all.Go(func() { d.probe(ctx, m) })
	}
	all.Wait()
	var claims []primary
	var cause error
	for id, m := range d.members {
		if m.err != nil {
			cause = cmp.Or(cause, m.err)
			continue
		}
		at := slices.IndexFunc(m.lines, func(l topology.Line) bool { return l.Has("myself") })
		switch {
		case at < 0 || m.lines[at].ID != id:
			m.err = fmt.Errorf("%s is no longer node %s", m.addr, id)
			cause = m.err
		case !m.isPrimary():
		case client.InfoField(m.info, "cluster_state") != "ok":
			cause = fmt.Errorf("%s reports that the cluster is down", m.addr)
		default:
			p, self := m.asPrimary(), &m.lines[at]
			p.slots, p.epoch, p.migrates = self.Slots, self.Epoch, len(self.Migrating)+len(self.Importing) > 0
			claims = append(claims, p)
		}
	}
	d.learnMembers()
	// A primary that has not heard of its replacement yet has the lower epoch.
	slices.SortFunc(claims, func(a, b primary) int { return cmp.Or(cmp.Compare(b.epoch, a.epoch), cmp.Compare(a.addr, b.addr)) })
	var owned slots.Set
	var found []primary
	for _, p := range claims {
		if commonSlots(&p.slots, &owned) == 0 {
			owned.Union(&p.slots)
			found = append(found, p)
		}
	}
	if missing := slots.Count - owned.Len(); missing > 0 {
		return nil, fmt.Errorf("no primary serves %s: %w", errtext.Count(missing, "slot"), cmp.Or(cause, errors.New("a failover or migration may be in progress")))
	}
	return found, nil
}

// learnMembers takes new nodes, new addresses and failures from the nodes that have answered.
func (d *side) learnMembers() {
	listed := map[string]*sideNode{}
	for _, m := range d.members {
		if m.err != nil {
			continue
		}
		for _, l := range m.lines {
			d.who.Names.Add(l.Hostname)
			if !l.Has("handshake") && !l.Has("noaddr") {
				listed[l.ID] = &sideNode{addr: l.Address(&topology.Node{Addr: m.addr}), failing: l.Has("fail") || l.Has("fail?"), err: errNotProbed}
			}
		}
	}
	if len(listed) == 0 {
		return
	}
	for id, m := range d.members {
		if m.err == nil {
			m.failing, listed[id] = false, m
		} else {
			m.disconnect()
		}
	}
	d.members = listed
}

var errNotProbed = errors.New("the node has not answered")

// replicas returns the addresses of the replicas that answer.
func (d *side) replicas(ctx context.Context) (addrs []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.standalone {
		return d.standaloneReplicas(ctx)
	}
	for _, m := range d.members {
		if m.err == nil && !m.isPrimary() {
			addrs = append(addrs, m.addr)
		}
	}
	return addrs
}

// isDown reports whether no node at the address answered the last look.
func (d *side) isDown(addr string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, m := range d.members {
		if m.addr == addr && m.err == nil {
			return false
		}
	}
	return true
}

func primaryAddrs(primaries []primary) (addrs []string) {
	for i := range primaries {
		addrs = append(addrs, primaries[i].addr)
	}
	return addrs
}

// commonSlots counts the slots that are in both sets.
func commonSlots(a, b *slots.Set) int {
	rest := *a
	rest.Subtract(b)
	return a.Len() - rest.Len()
}

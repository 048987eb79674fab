package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/overview"
	"clusternode/slots"
)

// eventsShown limits the changes in the timeline, and also its other events.
const eventsShown = 200

// state describes the cluster by the latest readings.
func (m *dashboard) state(v *polledView, now time.Time) *overview.State {
	m.addSample(now)
	st := &overview.State{
		Time: now.UnixMilli(), Interval: m.interval().Milliseconds(), Problems: m.problems(v, now), Notes: m.notes(),
		Nodes: []overview.Node{}, Migrations: []overview.Migration{}, SlowLog: []overview.SlowEntry{},
		Events: m.events.Newest(eventsShown), History: m.history,
	}
	if len(v.Nodes) == 0 {
		st.Events, st.History = []overview.Event{}, []overview.Sample{}
	}
	voters := v.ReportedVoters()
	st.Voters, st.Critical = describeVoters(v, voters)
	pilot := v.Autopilot()
	st.Autopilot = overview.Autopilot{State: pilot.State, Shards: pilot.Shards, Replicas: pilot.Replicas, Scaling: pilot.Scaling, Text: []string{}}
	if pilot.Enabled() {
		st.Autopilot.Text = pilot.Describe()
	}
	st.Regions = v.RegionOverview()
	st.Archive, _ = v.Archive() // its warnings are among the problems
	st.Tenants = v.SumTenants(func(n *topology.Node) string {
		if last := v.polled[n].last; last != nil {
			return last.tenants
		}
		return ""
	})
	byID := map[string]*polled{}
	for n, p := range v.polled {
		byID[n.ID] = p
	}
	served, known := v.served(), len(v.Alive()) > 0
	for _, n := range byShard(v.Nodes) {
		p := v.polled[n]
		node := describeNode(n, p, byID[n.Primary])
		node.Votes, node.Spare = voters.Votes(n.ID), v.Spare(n)
		unserved := n.Slots
		unserved.Subtract(served)
		node.Unserved = known && !unserved.Empty()
		node.Name = v.HumanName(n)
		node.Region, node.Standby = n.Region, n.Standby
		st.Nodes = append(st.Nodes, node)
		if p == m.entry {
			st.Self = n.ID
		}
		st.ChangesHidden = st.ChangesHidden || p.hidesChanges
		if p.last != nil {
			st.SlowLog = append(st.SlowLog, p.last.slowLog...)
			st.SlowLogCut = st.SlowLogCut || p.last.slowLogCut || len(st.SlowLog) > slowLogShown
			st.Indexes = max(st.Indexes, p.last.indexes)
		}
		if m.current(p, now) && !n.Replica() {
			st.Migrations = append(append(st.Migrations, p.last.migrations...), keyByKeyMigrations(&n.Line)...)
		}
	}
	slices.SortStableFunc(st.SlowLog, func(a, b overview.SlowEntry) int { return cmp.Compare(b.Time, a.Time) })
	st.SlowLog = st.SlowLog[:min(len(st.SlowLog), slowLogShown)]
	st.Health = m.health(v, served, st.Problems)
	return st
}

// describeVoters says who votes, and what is a single point of failure. It needs the zones, which problems reads.
func describeVoters(v *polledView, s topology.Voters) (overview.Voters, []overview.Critical) {
	out := overview.Voters{State: s.State, Wanted: s.Wanted, IDs: append([]string{}, s.IDs...), Reachable: s.Reachable, Quorum: s.Quorum, Text: []string{}}
	critical := []overview.Critical{}
	if len(v.Alive()) == 0 {
		return out, critical
	}
	risks := v.Risks()
	out.Text = append([]string{v.DescribeVoters()}, v.DescribeRisks(risks)...)
	for _, r := range risks {
		critical = append(critical, overview.Critical(r))
	}
	return out, critical
}

// byShard orders primaries by their first slot, each before its replicas.
func byShard(nodes []*topology.Node) []*topology.Node {
	first := map[string]int{}
	for _, n := range nodes {
		first[n.ID] = slots.Count
		for r := range n.Slots.Ranges() {
			first[n.ID] = int(r.First)
			break
		}
	}
	return slices.SortedStableFunc(slices.Values(nodes), func(a, b *topology.Node) int {
		ofA, ofB := cmp.Or(a.Primary, a.ID), cmp.Or(b.Primary, b.ID)
		return cmp.Or(cmp.Compare(first[ofA], first[ofB]), cmp.Compare(ofA, ofB), cmp.Compare(a.Primary, b.Primary))
	})
}

// describeNode reports on a node. primary is that of a replica, or nil.
func describeNode(n *topology.Node, p, primary *polled) overview.Node {
	out := overview.Node{ID: n.ID, Address: n.Addr, Role: "primary", Slots: slotRanges(&n.Slots), State: overview.NodeOK, Failed: p.listed.Has("fail")}
	if n.Replica() {
		out.Role, out.Primary = "replica", n.Primary
	} else if n.Witness {
		out.Role = "witness"
	}
	switch {
	case refusesUser(p.err):
		out.State, out.Error = overview.NodeDenied, p.err.Error()
	case n.Err != nil:
		out.State, out.Error = overview.NodeStale, n.Err.Error()
	case n.Conn == nil:
		out.State = overview.NodeConnecting
	}
	if p.last == nil {
		return out
	}
	info := p.last.info
	if out.LastReply, out.Hostname = p.last.at.UnixMilli(), p.last.hostname; info == "" {
		return out
	}
	var counted topology.Node
	counted.ReadInfo(info)
	out.Zone, out.Metrics = client.InfoField(info, "availability_zone"), &overview.Metrics{
		Version: client.InfoField(info, "clusternode_version"), Uptime: client.InfoNumber(info, "uptime_in_seconds"), Keys: int64(counted.Keys),
		Memory: client.InfoNumber(info, "used_memory"), MaxMemory: client.InfoNumber(info, "maxmemory"),
		Clients: client.InfoNumber(info, "connected_clients"), Commands: p.rates.perSecond.calls,
		CompressionSaving: topology.CompressionSaving(info),
	}
	if client.InfoField(info, "proxy_clients") != "" {
		out.Metrics.Proxy = &overview.Proxy{Clients: client.InfoNumber(info, "proxy_clients"), Commands: p.rates.perSecond.proxied}
	}
	if n.Conn == nil { // links and sets have changed since
		return out
	}
	if n.Replica() {
		out.Replication = &overview.Replication{LinkUp: client.InfoField(info, "master_link_status") == "up", LagSeconds: topology.LagSeconds(n.Lag())}
		if out.Replication.LinkUp && primary != nil && primary.err == nil && primary.last != nil && primary.last.info != "" {
			out.Replication.LagBytes = new(max(client.InfoNumber(primary.last.info, "master_repl_offset")-n.Offset, 0))
		}
	}
	if n.Synchronous {
		out.Durability = &overview.Durability{
			Mode: client.InfoField(info, "cluster_durability"), InSync: !topology.OutOfSync(info), InSyncReplicas: client.InfoNumber(info, "in_sync_replicas"),
			CommitLagBytes: client.InfoNumber(info, "commit_lag_bytes"), WaitingFor: client.InfoField(info, "in_sync_waiting_for"),
		}
	}
	return out
}

// served returns the slots that are served. A primary that the monitor cannot read counts while it answers its peers.
func (v *polledView) served() *slots.Set {
	var served slots.Set
	for _, n := range v.Nodes {
		if n.Replica() || n.Witness || v.Spare(n) {
			continue
		}
		switch p, reply := v.polled[n], client.ErrorReply(n.Err); {
		case strings.HasPrefix(reply, "LOADING"), strings.HasPrefix(reply, "BUSY"):
		case n.Conn != nil && (p.last == nil || !p.last.down):
			served.Union(&n.Slots)
			served.Union(&p.listed.Slots) // a migration may have ended between two replies
		case n.Conn == nil && v.AnswersBus(n):
			served.Union(&n.Slots)
		}
	}
	return &served
}

// health sums the cluster up.
func (m *dashboard) health(v *polledView, served *slots.Set, problems []overview.Problem) overview.Health {
	if len(v.Alive()) == 0 {
		text := "Waiting for this node to reply."
		if m.entry.err != nil {
			text = fmt.Sprintf("The state of the cluster cannot be read: %v", m.entry.err)
		}
		return overview.Health{Status: overview.Unknown, Text: text}
	}
	primaries, replicas := 0, 0
	for _, n := range v.Nodes {
		if n.Replica() {
			replicas++
			continue
		}
		if n.Witness || v.Spare(n) {
			continue
		}
		primaries++
	}
	h := overview.Health{Status: overview.Healthy, CoveredSlots: served.Len(), Text: "All 16,384 slots are served"}
	if slices.ContainsFunc(v.LostPrimaries(), func(n *topology.Node) bool { return n.Err != nil }) {
		h.Text = "All 16,384 slots appear to be served"
	}
	warnings := 0
	for _, p := range problems {
		if p.Warning {
			warnings++
		}
	}
	switch missing := slots.Count - h.CoveredSlots; {
	case missing > 0:
		h.Status, h.Text = overview.Down, fmt.Sprintf("%s of 16,384 slots cannot be served.", grouped(missing))
		if v.FailoversExpected() {
			h.Text += " A failover is expected."
		}
	case len(problems) > warnings:
		h.Status, h.Text = overview.Degraded, fmt.Sprintf("%s, but the cluster has %s.", h.Text, errtext.Count(len(problems)-warnings, "problem"))
	case warnings > 0:
		h.Status, h.Text = overview.Warning, fmt.Sprintf("%s, with %s.", h.Text, errtext.Count(warnings, "warning"))
	default:
		h.Text += fmt.Sprintf(" by %s with %s.", strings.Replace(errtext.Count(primaries, "primary"), "ys", "ies", 1), errtext.Count(replicas, "replica"))
	}
	return h
}

// grouped formats a number of slots with a thousands separator.
func grouped(n int) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%d,%03d", n/1000, n%1000)
}

// notes says what the page lacks because nodes refuse commands.
func (m *dashboard) notes() []string {
	all, refusing := m.all(), map[string]int{}
	for _, p := range all {
		if refusesUser(p.err) {
			refusing["This user is refused"]++
		}
		for name, r := range p.refused {
			switch {
			case name == probeScope && strings.HasPrefix(r.text, "ERR syntax"):
				refusing["Flushes and other changes are not recorded by clusternode 0.4.0 or earlier, which runs"]++
			case name == probeScope: // it fails like CLUSTER EVENTS
			case strings.HasPrefix(r.text, "NOPERM"):
				refusing[fmt.Sprintf("This user may not run %s", name)]++
			case isRefusal(r.text):
				refusing[fmt.Sprintf("%s is not available", name)]++
			default:
				refusing[fmt.Sprintf("%s fails with %q", name, r.text)]++
			}
		}
	}
	out := []string{}
	for _, text := range slices.Sorted(maps.Keys(refusing)) {
		out = append(out, fmt.Sprintf("%s on %s.", text, errtext.Count(refusing[text], "node")))
	}
	return append(out, m.settings.last.notes...)
}

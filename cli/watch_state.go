package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/slots"
)

// watchState is what one refresh shows. What the cluster has is what its primaries have.
type watchState struct {
	Time   time.Time   `json:"time"`
	Served int         `json:"slots_served"`
	Keys   int         `json:"keys"`
	Ops    int64       `json:"ops_per_sec"`
	Memory int64       `json:"used_memory"`
	Nodes  []watchNode `json:"nodes"`
	Moves  []watchMove `json:"slot_migrations"`

	FailoverExpected bool              `json:"failover_expected,omitempty"`
	Scaling          overview.Scaling  `json:"scaling,omitzero"`
	Regions          *overview.Regions `json:"regions,omitempty"`
}

type watchNode struct {
	topology.NodeReport
	Ops       int64    `json:"ops_per_sec"`
	Memory    int64    `json:"used_memory"`
	Clients   int64    `json:"connected_clients"`
	Lag       *int64   `json:"replication_lag_bytes,omitempty"` // of a replica that is connected to its primary
	RegionLag *float64 `json:"region_lag_seconds,omitempty"`    // of a replica whose primary is in another region
	Silent    int      `json:"silent_seconds"`
	State     string   `json:"state"`
}

// watchMove are slots on their way.
type watchMove struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Slots string `json:"slots"`
	State string `json:"state"`
}

// stateOf puts together what the members said last.
func stateOf(members map[string]*monitor.Member, now time.Time) *watchState {
	st := &watchState{Time: now.UTC().Truncate(time.Millisecond), Nodes: []watchNode{}, Moves: []watchMove{}}
	var served slots.Set
	v := monitor.ViewOf(members, func(m *monitor.Member) bool { return answersWatch(m, now) })
	viewed := map[string]*topology.Node{}
	for _, n := range v.Nodes {
		viewed[n.ID] = n
	}
	for id, m := range members {
		n := watched(members, id, m, now)
		if known := viewed[id]; known != nil {
			n.Region, n.Standby, n.RegionLag = known.Region, known.Standby, topology.LagSeconds(known.Lag())
		}
		n.Name = v.HumanName(&topology.Node{Line: m.Listed, Names: topology.NamesOfInfo(m.Info)})
		if n.Answers && n.Role == "primary" {
			served.Union(&m.Own.Slots)
			st.Keys += n.Keys
			st.Ops += n.Ops
			st.Memory += n.Memory
			st.Moves = append(st.Moves, movesOf(members, m)...)
		}
		st.Nodes = append(st.Nodes, n)
	}
	st.FailoverExpected = v.FailoversExpected()
	st.Regions = v.RegionOverview()
	st.Served, st.Scaling = served.Len(), v.Autopilot().Scaling
	slices.SortFunc(st.Nodes, func(a, b watchNode) int { // replicas behind their primary
		return cmp.Or(cmp.Compare(addressOf(members, a.shard()), addressOf(members, b.shard())), cmp.Compare(a.shard(), b.shard()),
			cmp.Compare(a.Primary, b.Primary), cmp.Compare(a.Address, b.Address))
	})
	slices.SortFunc(st.Moves, func(a, b watchMove) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Slots, b.Slots)) })
	return st
}

// shard is the id of the node's primary, or its own.
func (n *watchNode) shard() string { return cmp.Or(n.Primary, n.ID) }

func addressOf(members map[string]*monitor.Member, id string) string {
	if m := members[id]; m != nil {
		return m.Addr
	}
	return id
}

func answersWatch(m *monitor.Member, now time.Time) bool {
	return m.Info != "" && now.Sub(m.Heard) < 2*watchEvery
}

// watched is a member as it is shown. Of one that does not answer others say what it was.
func watched(members map[string]*monitor.Member, id string, m *monitor.Member, now time.Time) watchNode {
	n := watchNode{NodeReport: topology.NodeReport{ID: id, Address: m.Addr, Role: "primary", Answers: answersWatch(m, now)}, State: "ok"}
	l := &m.Listed
	if n.Answers {
		var counted topology.Node
		counted.ReadInfo(m.Info)
		l, n.Keys = &m.Own, counted.Keys
		if counted.Witness {
			n.Role = "witness"
		}
		n.Ops, n.Memory, n.Clients = client.InfoNumber(m.Info, "instantaneous_ops_per_sec"), client.InfoNumber(m.Info, "used_memory"), client.InfoNumber(m.Info, "connected_clients")
	} else {
		n.Silent = int(now.Sub(m.Heard).Seconds())
		n.State = fmt.Sprintf("silent for %d s", n.Silent)
		if l.Has("fail") {
			n.State += ", failed"
		}
	}
	n.Slots, n.SlotCount = l.Slots.String(), l.Slots.Len()
	if !l.Replica() {
		for _, o := range members {
			if o.Own.Primary == id {
				n.Replicas++
			}
		}
		return n
	}
	n.Role, n.Primary = "replica", l.Primary
	if !n.Answers {
		return n
	}
	if client.InfoField(m.Info, "master_link_status") != "up" {
		n.State = "not connected to its primary"
	} else if p := members[l.Primary]; p != nil && p.Info != "" {
		lag := max(0, client.InfoNumber(p.Info, "master_repl_offset")-client.InfoNumber(m.Info, "slave_repl_offset"))
		n.Lag = &lag
	}
	return n
}

// movesOf are the slots that leave a member, in one step or key by key.
func movesOf(members map[string]*monitor.Member, m *monitor.Member) (out []watchMove) {
	for _, e := range m.Exports {
		var ranges []string
		for _, r := range e.Slots {
			ranges = append(ranges, fmt.Sprintf("%d-%d", r[0], r[1]))
		}
		out = append(out, watchMove{m.Addr, addressOf(members, e.Target), strings.Join(ranges, " "), strings.TrimSuffix(e.State+": "+e.Message, ": ")})
	}
	for to, set := range m.Own.MigratingByTarget() {
		out = append(out, watchMove{m.Addr, addressOf(members, to), set.String(), "key by key"})
	}
	return out
}

// summary is the cluster on one line.
func (st *watchState) summary() string {
	silent, lag := 0, int64(0)
	for _, n := range st.Nodes {
		if !n.Answers {
			silent++
		}
		if n.Lag != nil {
			lag = max(lag, *n.Lag)
		}
	}
	text := fmt.Sprintf("%s  %d of %d slots, %s, %d ops/s, %s", units.FormatLocalSecond(st.Time), st.Served, slots.Count, errtext.Count(st.Keys, "key"), st.Ops, topology.FormatBytes(st.Memory))
	if lag > 0 {
		text += ", max lag " + topology.FormatBytes(lag)
	}
	if silent > 0 {
		text += fmt.Sprintf(", %d of %s unreachable", silent, errtext.Count(len(st.Nodes), "node"))
	}
	if st.FailoverExpected {
		text += ", failover expected"
	}
	if s := st.Scaling; s.Total > 0 {
		text += fmt.Sprintf(", scaling: %d of %d slots moved (%d%%)", s.Moved, s.Total, 100*s.Moved/s.Total)
	} else if len(st.Moves) > 0 {
		text += ", migrating slots"
	}
	return text + regionsSummary(st.Regions)
}

// regionsSummary continues the summary. r may be nil.
func regionsSummary(r *overview.Regions) (text string) {
	if r == nil || r.Active == "" {
		return ""
	}
	for _, region := range r.List {
		text += fmt.Sprintf(", %s %s", region.Name, region.Role)
		if region.Detached {
			text += " (detached)"
		}
		if region.Role == "standby" && region.LagSeconds != nil {
			text += fmt.Sprintf(" (lag %.1f s)", *region.LagSeconds)
		}
	}
	return text
}

// stateWords shortens node states for the screen. The JSON values must not change.
var stateWords = strings.NewReplacer("silent for", "no reply", "not connected to its primary", "link down")

// text is all of it, for a screen.
func (st *watchState) text() string {
	var rows [][]string
	for _, n := range st.Nodes {
		row := []string{n.Label(), n.Role, "-", "-", "-", "-", "-", stateWords.Replace(n.State)}
		if n.Role == "replica" {
			row[0] = "  " + row[0]
		} else if n.Role == "primary" {
			row[1] = strconv.Itoa(n.SlotCount)
		}
		if n.Answers {
			row[2], row[3], row[4], row[5] = strconv.Itoa(n.Keys), strconv.FormatInt(n.Ops, 10), topology.FormatBytes(n.Memory), strconv.FormatInt(n.Clients, 10)
		}
		if n.Lag != nil {
			row[6] = topology.FormatBytes(*n.Lag)
		}
		if n.RegionLag != nil {
			row[6] = fmt.Sprintf("%.1fs", *n.RegionLag)
		}
		if st.Regions != nil {
			row = slices.Insert(row, 1, cmp.Or(n.Region, "-"))
		}
		rows = append(rows, row)
	}
	head := "ADDRESS"
	if st.Regions != nil {
		head += " REGION"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s", wrap(st.summary()), columns(head+" SLOTS KEYS OPS/S MEMORY CLIENTS LAG STATE", rows))
	for i, m := range st.Moves {
		if i == 0 {
			b.WriteString("\nSlot migrations:\n")
		}
		b.WriteString(wrap(fmt.Sprintf("%s -> %s  %s  %s\n", m.From, m.To, topology.Abridged(m.Slots), m.State)))
	}
	return b.String()
}

package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/errtext"
	"clusternode/metrics"
	"clusternode/resp"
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
}

type watchNode struct {
	nodeReport
	Ops     int64  `json:"ops_per_sec"`
	Memory  int64  `json:"used_memory"`
	Clients int64  `json:"connected_clients"`
	Lag     *int64 `json:"replication_lag_bytes,omitempty"` // of a replica that is connected to its primary
	Silent  int    `json:"silent_seconds"`
	State   string `json:"state"`
}

// watchMove are slots on their way.
type watchMove struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Slots string `json:"slots"`
	State string `json:"state"`
}

// stateOf puts together what the members said last.
func stateOf(members map[string]*subject, now time.Time) *watchState {
	st := &watchState{Time: now.UTC().Truncate(time.Millisecond), Nodes: []watchNode{}, Moves: []watchMove{}}
	var served slots.Set
	for id, m := range members {
		n := watched(members, id, m, now)
		if n.Answers && n.Role == "primary" {
			served.Union(&m.last.Slots)
			st.Keys += n.Keys
			st.Ops += n.Ops
			st.Memory += n.Memory
			st.Moves = append(st.Moves, movesOf(members, m)...)
		}
		st.Nodes = append(st.Nodes, n)
	}
	st.Served = served.Len()
	slices.SortFunc(st.Nodes, func(a, b watchNode) int { // replicas behind their primary
		return cmp.Or(cmp.Compare(addressOf(members, a.shard()), addressOf(members, b.shard())), cmp.Compare(a.shard(), b.shard()),
			cmp.Compare(a.Primary, b.Primary), cmp.Compare(a.Address, b.Address))
	})
	slices.SortFunc(st.Moves, func(a, b watchMove) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Slots, b.Slots)) })
	return st
}

// shard is the id of the node's primary, or its own.
func (n *watchNode) shard() string { return cmp.Or(n.Primary, n.ID) }

func addressOf(members map[string]*subject, id string) string {
	if m := members[id]; m != nil {
		return m.addr
	}
	return id
}

// watched is a member as it is shown. Of one that does not answer others say what it was.
func watched(members map[string]*subject, id string, m *subject, now time.Time) watchNode {
	n := watchNode{nodeReport: nodeReport{ID: id, Address: m.addr, Role: "primary", Answers: m.err == nil && now.Sub(m.heard) < 2*watchEvery && m.last != nil}, State: "ok"}
	var l topology.Line
	if n.Answers {
		l = m.last.Line
		n.Keys = m.last.keys
		n.Ops, n.Memory, n.Clients = client.InfoNumber(m.last.info, "instantaneous_ops_per_sec"), client.InfoNumber(m.last.info, "used_memory"), client.InfoNumber(m.last.info, "connected_clients")
	} else {
		n.Silent = int(now.Sub(m.heard).Seconds())
		n.State = fmt.Sprintf("silent for %d s", n.Silent)
		l = opinionOf(members, id)
		if l.Has("fail") {
			n.State += ", failed"
		}
	}
	n.Slots, n.SlotCount = l.Slots.String(), l.Slots.Len()
	if !l.Replica() {
		for _, o := range members {
			if o.last != nil && o.last.Primary == id {
				n.Replicas++
			}
		}
		return n
	}
	n.Role, n.Primary = "replica", l.Primary
	if !n.Answers {
		return n
	}
	if client.InfoField(m.last.info, "master_link_status") != "up" {
		n.State = "not connected to its primary"
	} else if p := members[l.Primary]; p != nil && p.last != nil {
		lag := max(0, client.InfoNumber(p.last.info, "master_repl_offset")-client.InfoNumber(m.last.info, "slave_repl_offset"))
		n.Lag = &lag
	}
	return n
}

// opinionOf is what the member that was heard last says of another one.
func opinionOf(members map[string]*subject, id string) (l topology.Line) {
	var heard time.Time
	for _, m := range members {
		if m.last == nil || m.err != nil || !m.heard.After(heard) {
			continue
		}
		if at := slices.IndexFunc(m.last.peers, func(l topology.Line) bool { return l.ID == id && !l.Has("myself") }); at >= 0 {
			l, heard = m.last.peers[at], m.heard
		}
	}
	return l
}

// movesOf are the slots that leave a member, in one step or key by key.
func movesOf(members map[string]*subject, m *subject) (out []watchMove) {
	for _, v := range m.last.moves {
		if !exporting(v) {
			continue
		}
		state := client.FieldOf(v, "state")
		if text := client.FieldOf(v, "message"); text != "" {
			state += ": " + text
		}
		out = append(out, watchMove{m.addr, addressOf(members, client.FieldOf(v, "target_node")), client.FieldOf(v, "slot_ranges"), state})
	}
	if m.last.Replica() { // it repeats the open slots of its primary
		return out
	}
	for to, set := range m.last.MigratingByTarget() {
		out = append(out, watchMove{m.addr, addressOf(members, to), set.String(), "key by key"})
	}
	return out
}

// exporting reports whether an entry of CLUSTER GETSLOTMIGRATIONS is a running export.
func exporting(v resp.Value) bool {
	return client.FieldOf(v, "operation") == "EXPORT" && !slices.Contains([]string{"success", "failed", "cancelled"}, client.FieldOf(v, "state"))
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
	text := fmt.Sprintf("%s  %d of %d slots, %s, %d ops/s, %s", st.Time.Local().Format(time.TimeOnly), st.Served, slots.Count, errtext.Count(st.Keys, "key"), st.Ops, metrics.Human(st.Memory))
	if lag > 0 {
		text += ", max lag " + metrics.Human(lag)
	}
	if silent > 0 {
		text += fmt.Sprintf(", %d of %s unreachable", silent, errtext.Count(len(st.Nodes), "node"))
	}
	if len(st.Moves) > 0 {
		text += ", migrating slots"
	}
	return text
}

// stateWords shortens node states for the screen. The JSON values must not change.
var stateWords = strings.NewReplacer("silent for", "no reply", "not connected to its primary", "link down")

// text is all of it, for a screen.
func (st *watchState) text() string {
	var rows [][]string
	for _, n := range st.Nodes {
		row := []string{n.Address, n.Role, "-", "-", "-", "-", "-", stateWords.Replace(n.State)}
		if n.Role == "replica" {
			row[0] = "  " + row[0]
		} else {
			row[1] = strconv.Itoa(n.SlotCount)
		}
		if n.Answers {
			row[2], row[3], row[4], row[5] = strconv.Itoa(n.Keys), strconv.FormatInt(n.Ops, 10), metrics.Human(n.Memory), strconv.FormatInt(n.Clients, 10)
		}
		if n.Lag != nil {
			row[6] = metrics.Human(*n.Lag)
		}
		rows = append(rows, row)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s", wrap(st.summary()), columns("ADDRESS SLOTS KEYS OPS/S MEMORY CLIENTS LAG STATE", rows))
	for i, m := range st.Moves {
		if i == 0 {
			b.WriteString("\nSlot migrations:\n")
		}
		b.WriteString(wrap(fmt.Sprintf("%s -> %s  %s  %s\n", m.From, m.To, topology.Abridged(m.Slots), m.State)))
	}
	return b.String()
}

package bugreport

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
	"clusternode/resp"
	"clusternode/slots"
)

// Collect reads all nodes of the cluster that has a node at addr. It fails only if that node is unreachable, refuses the
// login, or is not in cluster mode.
func Collect(access *topology.Access, addr string) (*Report, error) {
	r := &Report{
		Format: format, CreatedAt: units.FormatTime(time.Now()),
		Missing: []Gap{}, Problems: []string{}, Warnings: []string{}, Events: []Event{},
	}
	v, err := access.Look(addr)
	if refusesForNow(err) {
		v, err = r.lookPast(access, addr, err)
	}
	if err != nil {
		return nil, err
	}
	defer v.Close()
	defer context.AfterFunc(access.Ctx, v.Close)()
	r.readNodes(access, v)
	if len(v.Alive()) > 0 {
		r.addFindings(access, v)
	} else { // Empty lists of findings would look healthy.
		refusal := v.Nodes[0].Err
		r.Missing = append(r.Missing, Gap{Address: v.Nodes[0].Addr, What: "the findings of check", Reason: reasonOf(refusal), Err: refusal})
	}
	if access.Ctx.Err() != nil {
		return nil, errors.New("interrupted while reading the nodes")
	}
	return r, nil
}

// refusesForNow reports whether a node has refused one command, and may still answer others.
func refusesForNow(err error) bool {
	reply := client.ErrorReply(err)
	return client.IsTransientReply(reply) || strings.HasPrefix(reply, "NOPERM")
}

// lookPast finds the cluster of a node that refuses CLUSTER NODES or DBSIZE, as it does while it loads its data. If all
// nodes refuse, the view has their addresses and errors.
func (r *Report) lookPast(access *topology.Access, addr string, refusal error) (*topology.View, error) {
	addr, err := topology.ParseTarget(addr)
	if err != nil {
		return nil, err
	}
	c, err := client.Dial(access.Ctx, addr, access.Who)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	shards, err := c.Do("CLUSTER", "SHARDS")
	v := &topology.View{Nodes: membersOf(shards, c)}
	if len(v.Nodes) == 0 {
		if err == nil {
			err = errInvalid
		}
		r.Missing = append(r.Missing, Gap{Address: addr, What: "the list of nodes", Reason: reasonOf(err), Err: err})
		return &topology.View{Nodes: []*topology.Node{{Addr: addr, Err: refusal}}}, nil
	}
	_ = v.Each(v.Nodes, func(n *topology.Node) error { // Each node has its error.
		var asked *topology.Node
		asked, n.Err = topology.Ask(access.Ctx, n.Addr, access.Who)
		if n.Err == nil {
			asked.Conn.Close()
		}
		return nil
	})
	for _, n := range v.Nodes {
		if n.Err == nil {
			return access.Look(n.Addr)
		}
	}
	return v, nil
}

// membersOf reads the reply to CLUSTER SHARDS that came on a connection.
func membersOf(shards resp.Value, c *client.Conn) (nodes []*topology.Node) {
	for _, shard := range shards.Elems {
		for _, member := range client.Field(shard, "nodes").Elems {
			host := client.FieldOf(member, "ip")
			if host == "" { // A node that has met no other does not know its own address.
				host, _, _ = net.SplitHostPort(c.Addr)
			}
			port := client.FieldOf(member, "port")
			if tlsPort := client.FieldOf(member, "tls-port"); tlsPort != "" && (c.Secure || port == "") {
				port = tlsPort
			}
			nodes = append(nodes, &topology.Node{Line: topology.Line{ID: client.FieldOf(member, "id")}, Addr: net.JoinHostPort(host, port)})
		}
	}
	return nodes[:min(len(nodes), slots.MaxNodes)]
}

func (r *Report) readNodes(access *topology.Access, v *topology.View) {
	var mu sync.Mutex // guards events
	var events monitor.EventLog
	r.Nodes = make([]*Node, len(v.Nodes))
	_ = v.Each(v.Nodes, func(member *topology.Node) error { // Each node has its gaps.
		n, reply := readNode(access, member)
		r.Nodes[slices.Index(v.Nodes, member)] = n
		mu.Lock()
		defer mu.Unlock()
		events.Add(member.ID, reply)
		return nil
	})
	var zones []string
	for _, n := range r.Nodes {
		r.Missing = append(r.Missing, n.gaps...)
		if n.zoneName != "" && !slices.Contains(zones, n.zoneName) {
			zones = append(zones, n.zoneName)
		}
		n.Zone = slices.Index(zones, n.zoneName) + 1
	}
	for _, e := range slices.Backward(events.Newest(monitor.MaxMergedEvents)) {
		r.Events = append(r.Events, filterEvent(e))
	}
}

// readNode also returns the node's reply to CLUSTER EVENTS.
func readNode(access *topology.Access, member *topology.Node) (n *Node, events resp.Value) {
	n = &Node{Address: member.Addr}
	if member.ID != "" {
		n.ID = inForm(nodeID, member.ID)
	}
	c, err := member.Conn, member.Err
	if c == nil && refusesForNow(err) {
		c, err = client.Dial(access.Ctx, member.Addr, access.Who)
		if err == nil {
			defer c.Close()
			defer context.AfterFunc(access.Ctx, c.Close)()
		}
	}
	if err != nil {
		n.noteGap(Everything, err)
		return n, resp.Value{}
	}
	return n, (&interview{node: n, conn: c}).read()
}

func (r *Report) addFindings(access *topology.Access, v *topology.View) {
	problems, warnings := access.Diagnose(v)
	differences, exposed := access.SettingProblems(v)
	votersLost, votersWeak := v.VoterProblems()
	r.Problems = kindsOf(slices.Concat(problems, differences, votersLost))
	r.Warnings = kindsOf(slices.Concat(warnings, exposed, votersWeak))
}

func kindsOf(findings []topology.Problem) []string {
	kinds := []string{}
	for _, f := range findings {
		kinds = append(kinds, inForm(word, string(f.Kind)))
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

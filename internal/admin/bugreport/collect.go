package bugreport

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
	"clusternode/resp"
)

// Collect reads all nodes of the cluster that has a node at addr. It fails only if that node is unreachable, refuses the
// login, or is not in cluster mode.
func Collect(access *topology.Access, addr string, builtin Commands) (*Report, error) {
	r := &Report{
		Format: format, CreatedAt: units.FormatTime(time.Now()),
		Missing: []Gap{}, Problems: []string{}, Warnings: []string{}, Events: []Event{},
	}
	found, err := access.LookPastRefusal(addr)
	if err != nil {
		return nil, err
	}
	v := found.View
	if found.ListErr != nil {
		r.Missing = append(r.Missing, Gap{Address: v.Nodes[0].Addr, What: "the list of nodes", Reason: reasonOf(found.ListErr), Err: found.ListErr})
	}
	defer v.Close()
	defer context.AfterFunc(access.Ctx, v.Close)()
	r.readNodes(access, v, builtin)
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

func (r *Report) readNodes(access *topology.Access, v *topology.View, builtin Commands) {
	var mu sync.Mutex // guards events
	var events monitor.EventLog
	r.Nodes = make([]*Node, len(v.Nodes))
	_ = v.Each(v.Nodes, func(member *topology.Node) error { // Each node has its gaps.
		n, reply := readNode(access, member, builtin)
		r.Nodes[slices.Index(v.Nodes, member)] = n
		mu.Lock()
		defer mu.Unlock()
		events.Add(member.ID, reply)
		return nil
	})
	var zones, regions numbering
	for _, n := range r.Nodes {
		r.Missing = append(r.Missing, n.gaps...)
		n.Zone = zones.of(n.zoneName)
		n.Region = regions.of(n.regionName)
		n.ActiveRegion = regions.of(n.activeRegionName)
	}
	for _, e := range slices.Backward(events.Newest(monitor.MaxMergedEvents)) {
		r.Events = append(r.Events, filterEvent(e))
	}
}

// numbering replaces names with numbers.
type numbering []string

// of returns the same number for the same name, and 0 for "".
func (known *numbering) of(name string) int {
	if name != "" && !slices.Contains(*known, name) {
		*known = append(*known, name)
	}
	return slices.Index(*known, name) + 1
}

// readNode also returns the node's reply to CLUSTER EVENTS.
func readNode(access *topology.Access, member *topology.Node, builtin Commands) (n *Node, events resp.Value) {
	n = &Node{Address: member.Addr}
	if member.ID != "" {
		n.ID = inForm(nodeID, member.ID)
	}
	err := access.WithConn(member, func(c *client.Conn) { events = (&interview{node: n, conn: c}).read(builtin) })
	if err != nil {
		n.noteGap(Everything, err)
	}
	return n, events
}

func (r *Report) addFindings(access *topology.Access, v *topology.View) {
	problems, warnings := access.Diagnose(v)
	differences, exposed := access.SettingProblems(v)
	votersLost, votersWeak := v.VoterProblems()
	r.Problems = kindsOf(slices.Concat(problems, differences, votersLost))
	r.Warnings = kindsOf(slices.Concat(warnings, exposed, votersWeak, v.RegionSettingWarnings()))
}

func kindsOf(findings []topology.Problem) []string {
	kinds := []string{}
	for _, f := range findings {
		kinds = append(kinds, inForm(word, string(f.Kind)))
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

package setup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/profile"
	"clusternode/internal/admin/topology"
)

// timeToStart is how long the profile keeps an added node that has not joined.
const timeToStart = 7 * 24 * time.Hour

// Roster is the membership of a running cluster.
type Roster struct {
	Lines    []topology.Line
	Names    topology.Names
	Retiring []string // IDs and names
}

// addresses returns the ways to name a member.
func addresses(l topology.Line) (all []Node) {
	for _, host := range []string{l.Hostname, l.Host} {
		if host, err := ParseHost(host); err == nil && !l.Has("handshake") {
			all = append(all, Node{Host: host, Port: l.Port})
		}
	}
	return all
}

// has reports whether a member that matches has a node's address.
func (r *Roster) has(n Node, matches func(topology.Line) bool) bool {
	return slices.ContainsFunc(r.Lines, func(l topology.Line) bool {
		return matches(l) && slices.Contains(addresses(l), Node{Host: n.Host, Port: n.Port})
	})
}

func anyMember(topology.Line) bool { return true }

func (r *Roster) stays(l topology.Line) bool {
	return !slices.Contains(r.Retiring, l.ID) && !slices.Contains(r.Retiring, r.Names.Of(l.ID))
}

func answers(l topology.Line) bool {
	return l.Linked && !l.Has("fail") && !l.Has("fail?") && !l.Has("noaddr")
}

func (r *Roster) runs(n Node) bool { return r.has(n, answers) }

func (r *Roster) works(l topology.Line) bool { return r.stays(l) && answers(l) }

// UpdateProfile drops the nodes that retire from a profile, and reports whether it has changed. If the profile is in
// a directory of init, it also drops the nodes that have left, and adds the members that have a folder there. Any other
// address stays, because it may be that of a load balancer or a tunnel.
func (r *Roster) UpdateProfile(path string) (changed bool, err error) {
	return profile.EditNodes(path, func(listed []string) []string { return r.follow(filepath.Dir(path), listed) })
}

func (r *Roster) follow(dir string, listed []string) []string {
	var kept []string
	var nodes []Node
	for _, address := range listed {
		n, err := ParseNode(address)
		nodes = append(nodes, n)
		if err != nil || r.has(n, r.stays) || !r.has(n, anyMember) && !hasLeft(dir, n) {
			kept = append(kept, address)
		}
	}
	if !slices.ContainsFunc(nodes, func(n Node) bool { return r.has(n, anyMember) }) { // It may be another cluster's.
		return listed
	}
	alone := len(kept) == 0
	for _, l := range r.Lines {
		known := addresses(l)
		if !r.stays(l) || slices.ContainsFunc(known, func(n Node) bool { return slices.Contains(nodes, n) }) {
			continue
		}
		hasFolder := func(n Node) bool { return exists(filepath.Join(dir, n.Name(), confFile)) }
		likeTheOthers := func(n Node) bool { return alone && n.hasDNSName() == nodes[0].hasDNSName() }
		if at := slices.IndexFunc(known, func(n Node) bool { return hasFolder(n) || likeTheOthers(n) }); at >= 0 {
			kept, nodes = append(kept, known[at].Addr()), append(nodes, known[at])
		}
	}
	if len(kept) == 0 {
		return listed
	}
	return kept
}

// hasLeft reports whether init has written the folder of a node that is no member, and the node has had its time to
// join. A node of the first run was a member, or the cluster would not have formed.
func hasLeft(dir string, n Node) bool {
	path := filepath.Join(dir, n.Name(), confFile)
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	conf, _ := readLines(path) // An unreadable file is judged by its age.
	return strings.EqualFold(conf.value("cluster-autopilot"), "once") || time.Since(info.ModTime()) > timeToStart
}

// seedsFor returns the seeds of a new folder: the working members, which it will drop when they leave, and itself.
func (r *Roster) seedsFor(n Node, all []Node) []Node {
	seeds := slices.DeleteFunc(slices.Clone(all),
		func(o Node) bool { return o.Addr() != n.Addr() && !r.has(o, r.works) })
	if len(seeds) < 2 { // The members announce other addresses.
		return all
	}
	return seeds
}

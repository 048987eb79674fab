package setup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
)

const activeRegionDirective = "cluster-active-region"

// Regions returns the regions of the nodes, in the order in which they first appear.
func Regions(nodes []Node) (names []string) {
	for _, n := range nodes {
		if n.Region != "" && !slices.Contains(names, n.Region) {
			names = append(names, n.Region)
		}
	}
	return names
}

// InRegion returns the nodes of a region. With the name "", those are the nodes without one.
func InRegion(nodes []Node, name string) []Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.Region != name })
}

// activeRegion is the region of the first node, or "".
func (o *Options) activeRegion() string {
	if len(o.Nodes) == 0 {
		return ""
	}
	return o.Nodes[0].Region
}

// checkRegionNames returns an error if a name is invalid, or only some nodes have one.
func checkRegionNames(nodes []Node) error {
	names := Regions(nodes)
	if unplaced := InRegion(nodes, ""); len(names) > 0 && len(unplaced) > 0 {
		return fmt.Errorf("%s has no region, but other nodes have. Put --region NAME before the first host", unplaced[0].Addr())
	}
	for _, name := range names {
		if _, err := (lines{"cluster-enabled yes", line("cluster-region", name)}).check(); err != nil {
			return err
		}
	}
	return nil
}

// regionalBacklog returns a repl-backlog-size that lets a standby resume after an outage: a tenth of maxmemory.
// It returns "" if there is no such limit.
func regionalBacklog(maxmemory string) string {
	if share, isShare := strings.CutSuffix(maxmemory, "%"); isShare {
		percent, _ := strconv.ParseFloat(share, 64) // lines.check refuses an invalid value
		return strconv.FormatFloat(max(float64(int(percent*100))/1000, 0.001), 'f', -1, 64) + "%"
	}
	c := config.New()
	if _, err := c.Load([]string{"-"}, strings.NewReader(line("maxmemory", maxmemory)+"\n")); err != nil || c.Int("maxmemory") <= 0 {
		return ""
	}
	return strconv.FormatInt(max(c.Int("maxmemory")/10>>20, 1), 10) + "mb"
}

// checkStandbyRegions judges the standby regions of a new cluster.
func (r *Result) checkStandbyRegions(nodes []Node) error {
	shards, _ := strconv.Atoi(r.template.value("cluster-shards")) // init has written it
	for _, name := range Regions(nodes) {
		if count := len(InRegion(nodes, name)); count < shards {
			return fmt.Errorf("region %s needs a node for each of the %d shards, but the command names %d. Add hosts to it, or lower --shards", name, shards, count)
		}
	}
	r.warnOfRegions(nodes, Regions(nodes))
	return nil
}

// warnOfRegions warns of what would not work after a switch to one of these new regions.
func (r *Result) warnOfRegions(nodes []Node, names []string) {
	warn := func(format string, args ...any) { r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...)) }
	shards, _ := strconv.Atoi(r.template.value("cluster-shards")) // 0 if it was removed
	replicas, _ := strconv.Atoi(r.template.value("cluster-replicas"))
	needed := max(shards*(1+min(replicas, 1)), minNodes)
	directive, least := r.replicasForWrites()
	for _, name := range names {
		switch count := len(InRegion(nodes, name)); {
		case name == r.Directive(activeRegionDirective):
		case count < shards:
			warn("Region %s has fewer nodes than the %d shards with which the cluster began. It cannot take over until each shard has a standby there.", name, shards)
		case count < shards*(1+least):
			warn("Region %s needs %d nodes to take over and accept writes, because %s is %d. It has %d. Add hosts to it, or lower that setting before a switch or a promotion.",
				name, shards*(1+least), directive, least, count)
		case count < needed:
			warn("Region %s can take over, but needs %d nodes to fail over by itself afterwards. It has %d.", name, needed, count)
		}
	}
	for _, directive := range []string{"cluster-shared-users", "cluster-shared-functions"} {
		if len(names) > 0 && !strings.EqualFold(r.template.value(directive), "yes") {
			warn("Without %s yes, a standby region may lack later changes. Make them on the nodes of all regions.", directive)
		}
	}
}

// replicasForWrites returns how many replicas a primary needs in its own region to accept writes, and the directive that says so.
func (r *Result) replicasForWrites() (directive string, least int) {
	const toWrite, inSync = "min-replicas-to-write", "cluster-min-in-sync-replicas"
	forWrites, _ := strconv.Atoi(r.Directive(toWrite)) // 0 if it is not set
	forSync, _ := strconv.Atoi(r.Directive(inSync))
	if strings.EqualFold(r.Directive("cluster-durability"), "sync") && forSync >= forWrites {
		return inSync, forSync
	}
	return toWrite, forWrites
}

// regionOfFolder returns the region of a node that has a folder, or "" if that cannot be read. A node from before the
// cluster had regions is in the one that was active first.
func (r *Result) regionOfFolder(n Node) string {
	conf, err := os.ReadFile(r.Conf(n))
	if err != nil {
		return ""
	}
	if name := lines(strings.Split(string(conf), "\n")).value("cluster-region"); name != "" {
		return name
	}
	return r.Directive(activeRegionDirective)
}

// planRegions checks the regions of a run that adds nodes. If the cluster has had none, it sets FirstRegion.
func (r *Result) planRegions(named, added, members []Node) error {
	names := Regions(named)
	switch active := r.Directive(activeRegionDirective); {
	case active == "" && len(names) == 0:
		return nil
	case len(names) == 0 && len(added) > 0:
		return fmt.Errorf("the cluster has regions, so each new node needs one. Put --region NAME before the hosts, such as --region %s", active)
	case active == "":
		for _, m := range members {
			if !slices.ContainsFunc(InRegion(named, names[0]), func(n Node) bool { return n.Addr() == m.Addr() }) {
				return fmt.Errorf("the cluster has no regions yet, so the first --region must name all its nodes, but it lacks %s. "+
					"Use --region NAME EXISTING_HOST ... --region NAME NEW_HOST ... instead", m.Addr())
			}
		}
		r.FirstRegion = names[0]
		r.template = append(r.template, line(activeRegionDirective, r.FirstRegion))
	}
	for _, n := range r.Kept {
		if has := r.regionOfFolder(n); n.Region != "" && has != n.Region {
			return fmt.Errorf("%s exists in region %s. Change cluster-region in its file", n.Addr(), has)
		}
	}
	r.NewRegions = slices.DeleteFunc(Regions(added), func(name string) bool {
		return name == r.Directive(activeRegionDirective) || slices.ContainsFunc(members, func(m Node) bool { return r.regionOfFolder(m) == name })
	})
	return nil
}

// recordFirstRegion appends cluster-active-region to the template, for the nodes of later runs.
func (r *Result) recordFirstRegion() error {
	if r.FirstRegion == "" {
		return nil
	}
	return appendTo(filepath.Join(r.dir, templateFile), line(activeRegionDirective, r.FirstRegion)+"\n")
}

var errNoNewNode = errors.New("the command names no new node. To give the cluster regions, also name the hosts of a standby region")

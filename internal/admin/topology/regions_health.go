package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
	"clusternode/internal/region"
)

// OfAbsentStandby are the problems that a standby has while it is cut off from the active region. They are only warnings
// there, because service does not depend on a standby.
var OfAbsentStandby = []health.Kind{health.LinkDown, health.ClusterDown, health.BusLinkDown, health.SharedLagging, health.ProxyLinkDown}

// expendable reports whether n is a standby without which the active region works as before.
func (n *Node) expendable() bool { return n.Standby && n.Region != "" && n.Slots.Empty() }

// silentStandby reports whether n is such a standby, and gives no reply.
func (n *Node) silentStandby() bool {
	return n.expendable() && n.Err != nil && client.ErrorReply(n.Err) == ""
}

// keptForStandby reports whether n is a stopped primary without slots that the autopilot keeps as a member, because an
// absent standby still replicates it. The warning about that standby covers it.
func (v *View) keptForStandby(n *Node) bool {
	stopped := n.Err != nil && client.ErrorReply(n.Err) == "" && n.Slots.Empty()
	return stopped && slices.ContainsFunc(v.Nodes, func(o *Node) bool { return o.Primary == n.ID && o.silentStandby() })
}

// regionLayout is layout with what health.Layout.RegionFindings needs.
func (v *View) regionLayout() *health.Layout {
	l := v.layout()
	l.Regions.Piloted, l.Regions.Command = v.Autopilot().Active(), v.Command
	l.Regions.AddReplica = func(primary string) string {
		return CommandLine(v.Flags, "add-node", "NEW_HOST:PORT", v.NameOf(primary), "--replica", "--primary-id", primary)
	}
	owners := v.currentOwners()
	for i, n := range v.Nodes {
		untold := n.Regions.State == "" // a node that refuses the user is not reported
		l.Members[i].Synced = n.Standby && (untold || v.synced(n))
		l.Members[i].OwnsSlots = slices.Contains(owners, n)
	}
	return l
}

// regionProblems judges the regions.
func (v *View) regionProblems() (problems, warnings []Problem) {
	if v.Regions().State == region.StateOff {
		return nil, nil
	}
	if len(v.Unaware()) > 0 {
		problems = append(problems, Problem{health.OldRegionServing, v.describeUnaware()})
	}
	l := v.regionLayout()
	for _, f := range l.RegionFindings() {
		if f.Warning {
			warnings = append(warnings, Problem{f.Kind, f.Text})
		} else {
			problems = append(problems, Problem{f.Kind, f.Text})
		}
	}
	for i, n := range v.Nodes {
		if n.silentStandby() && l.Members[i].Up { // only this tool does not reach it
			warnings = append(warnings, Problem{health.StandbyUnreachable, fmt.Sprintf("%v\n%s", n.Err, v.RecoveryAdvice(n))})
		}
	}
	return problems, warnings
}

// RegionSettingWarnings reports the shareable directives that would change with the active region, other than those that
// Diagnose compares. It sends CONFIG GET to the nodes.
func (v *View) RegionSettingWarnings() (warnings []Problem) {
	standbys := v.Filter(func(n *Node) bool { return n.Conn != nil && n.Standby && n.Replica() })
	if len(standbys) == 0 {
		return nil
	}
	settings := make([]map[string]string, len(v.Nodes))
	version := v.Shared().Version
	_ = v.Each(v.Alive(), func(n *Node) error { // a node that refuses CONFIG is not compared
		if !n.behind(version) {
			settings[slices.Index(v.Nodes, n)] = n.settings([]string{"*"})
		}
		return nil
	})
	reported := map[string]bool{}
	for _, n := range standbys {
		at := slices.IndexFunc(v.Nodes, func(p *Node) bool { return p.ID == n.Primary })
		if at < 0 {
			continue
		}
		own := settings[slices.Index(v.Nodes, n)]
		for _, name := range slices.Sorted(maps.Keys(own)) {
			want, known := settings[at][name]
			if !known || want == own[name] || reported[name] || !continuesInRegion(name) {
				continue
			}
			reported[name] = true
			warnings = append(warnings, Problem{health.SettingsDiffer, fmt.Sprintf("%s is %q on %s, but %q on its standby %s. It is not shared, so a switch or a "+
				"promotion would change it. To make it equal, change the configuration file and run:%s",
				name, want, v.Nodes[at].Addr, own[name], n.Addr, v.nodeCommand(n, "CONFIG", "SET", name, want))})
		}
	}
	return warnings
}

// continuesInRegion reports whether a directive should be equal in all regions, and no other check compares it.
func continuesInRegion(name string) bool {
	d := config.Lookup(name)
	compared := slices.Contains(health.ClusterSettings, name) || slices.Contains(health.ShardSettings, name) || strings.HasPrefix(name, "archive-")
	return d != nil && d.Name == name && d.Shareable() && !compared
}

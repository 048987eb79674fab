package cluster

import (
	"cmp"
	"slices"

	"clusternode/internal/autopilot"
	"clusternode/internal/region"
)

// plannerRegions describes the regions for the planner. While the mode is starting, the primaries already belong in the
// region that cluster-active-region names.
func plannerRegions(state *region.State, self string) autopilot.Regions {
	status := state.Status(self)
	r := autopilot.Regions{Document: status.Document, Home: status.Target(), State: status.State, WaitsFor: status.WaitsFor}
	switch status.State {
	case region.StateOff:
		return autopilot.Regions{}
	case region.StateStarting:
		at := slices.IndexFunc(state.Nodes, func(n region.Node) bool { return n.First != "" })
		r.Home, r.WaitsFor = state.Nodes[at].First, cmp.Or(r.WaitsFor, "the voters to start the regions")
	case region.StateSwitching:
		r.WaitsFor = "the switch to region '" + r.Home + "' to end. It is waiting for " + cmp.Or(r.WaitsFor, "the voters")
	}
	return r
}

// stepYields reports whether a step must give way to the regions. That does not count as a failure.
func stepYields(step *autopilot.Step, state *region.State) bool {
	if !state.On() {
		return false
	}
	changing := state.Switching() || state.Promoting()
	switch step.Kind {
	case autopilot.Migrate:
		return state.CheckMigration(step.Node, step.Target) != nil
	case autopilot.Release:
		return changing
	case autopilot.Failover:
		return changing || slices.ContainsFunc(state.Nodes, func(n region.Node) bool { return n.ID == step.Node && state.Standby(n.Name) })
	case autopilot.Revive:
		hasData := func(n region.Node) bool {
			return n.Primary == step.Target && state.Standby(n.Name) && n.Connected && !state.Obsolete(&n.Record)
		}
		return changing || slices.ContainsFunc(state.Nodes, hasData)
	}
	return false
}

// countTogether reports whether two nodes count toward the same number of replicas.
func (d *document) countTogether(a, b *node) bool {
	return !d.regions.On() || a.rec.region.Name == b.rec.region.Name
}

// neededCopies is how many synchronized replicas each shard needs in the region of self. A standby region whose nodes
// all retire needs none.
func (d *document) neededCopies(self *node, nodes []*node) int {
	if !d.standby(self) {
		return d.pilot.goal.Replicas
	}
	stays := func(n *node) bool {
		return d.countTogether(n, self) && !n.fail && !n.rec.witness && !d.retires(n)
	}
	if self.rec.region.Name == "" || !slices.ContainsFunc(nodes, stays) {
		return 0
	}
	return 1
}

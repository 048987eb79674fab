package topology

import (
	"fmt"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/overview"
)

// RegionOverview is ListRegions with sentences, for check, watch and the dashboard. It is nil if no node has a region.
func (v *View) RegionOverview() *overview.Regions {
	all := v.ListRegions()
	if len(all.List) == 0 {
		return nil
	}
	out := &overview.Regions{State: all.State, Active: all.Active, Next: all.Next, Promotions: all.Promotions, WaitsFor: all.WaitsFor}
	for _, r := range all.List {
		out.List = append(out.List, r)
		if all.On() {
			out.Text = append(out.Text, v.describeRegion(r))
		}
	}
	if !all.On() {
		out.Text = []string{"No region is active, so no node is a standby. The regions are: " + strings.Join(v.RegionNames(), ", ") + "."}
	}
	return out
}

func (v *View) describeRegion(r RegionSummary) string {
	role := map[string]string{"active": "active", "standby": "a standby", "next": "becoming active", "leaving": "becoming a standby"}[r.Role]
	if r.Detached {
		role = "a detached standby"
	}
	text := fmt.Sprintf("Region %s is %s: %d of %d nodes are reachable", r.Name, role, r.Reachable, r.Nodes)
	switch {
	case r.Role != "standby":
		return text + "."
	case r.LagSeconds == nil:
		text += ", and its lag is unknown."
	default:
		text += fmt.Sprintf(", and its lag is %.2f seconds.", *r.LagSeconds)
	}
	copies := map[string]int{} // by primary
	for _, n := range v.reachableIn(r.Name) {
		copies[n.Primary]++
	}
	single := 0
	for _, p := range v.currentOwners() {
		if copies[p.ID] == 1 && p.Region != r.Name {
			single++
		}
	}
	if single > 0 {
		text += fmt.Sprintf(" After a switch to it, %s would have no replica that can be elected.", errtext.Count(single, "shard"))
	}
	return text
}

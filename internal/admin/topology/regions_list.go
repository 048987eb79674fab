package topology

import (
	"fmt"
	"slices"
	"time"

	"clusternode/internal/overview"
)

// RegionList describes all regions of a cluster.
type RegionList struct {
	Regions
	Shards int             `json:"shards"`
	List   []RegionSummary `json:"regions"`
}

// RegionSummary is one region in tables and in JSON.
type RegionSummary = overview.Region

// ListRegions summarizes each region.
func (v *View) ListRegions() RegionList {
	r, owners := v.Regions(), v.currentOwners()
	list := RegionList{Regions: *r, Shards: len(owners), List: []RegionSummary{}}
	for _, name := range v.RegionNames() {
		summary := RegionSummary{Name: name, Role: r.role(name), Detached: slices.Contains(r.Detached, name)}
		summary.Nodes = len(v.InRegion(name))
		summary.Reachable = len(v.reachableIn(name))
		var lags []time.Duration
		for _, p := range owners {
			if p.Region == name {
				summary.Primaries++
			}
			synced, lag := v.copyIn(name, p)
			if synced {
				summary.Synchronized++
			}
			lags = append(lags, lag)
		}
		if len(lags) > 0 && !slices.Contains(lags, UnknownLag) {
			summary.LagSeconds = LagSeconds(slices.Max(lags))
		}
		list.List = append(list.List, summary)
	}
	return list
}

// LagSeconds is a lag for JSON, or nil if it is unknown.
func LagSeconds(lag time.Duration) *float64 {
	if lag == UnknownLag {
		return nil
	}
	return new(lag.Seconds())
}

func (r *Regions) role(name string) string {
	switch {
	case !r.On():
		return "none"
	case name == r.Leaving:
		return "leaving"
	case name == r.Next:
		return "next"
	case name == r.Active:
		return "active"
	}
	return "standby"
}

func (v *View) reachableIn(name string) []*Node {
	return v.Filter(func(n *Node) bool { return n.Region == name && n.Conn != nil })
}

// Unaware returns the reachable nodes that have not learned of the last promotion. They may still serve.
func (v *View) Unaware() []*Node {
	promotions := v.Regions().Promotions
	return v.Filter(func(n *Node) bool { return n.Conn != nil && n.Regions.State != "" && n.Regions.Promotions < promotions })
}

func (v *View) describeUnaware() string {
	return fmt.Sprintf("%s did not learn of the promotion of region %s, and may still accept writes that will be given up. "+
		"Stop these nodes, or repair their link to that region.", names(v.Unaware()), v.Regions().Promoted)
}

// currentOwners returns the primaries with slots, without those that a failover or a promotion has replaced.
func (v *View) currentOwners() []*Node {
	unaware := v.Unaware()
	return slices.DeleteFunc(v.owners(), func(n *Node) bool {
		return slices.Contains(unaware, n) || n.Conn == nil && v.lostSlots(n).Empty()
	})
}

// copyIn reports whether a region has a working copy of the shard of primary p, and returns the least lag of its copies.
func (v *View) copyIn(name string, p *Node) (synced bool, lag time.Duration) {
	if p.Region == name && p.Conn != nil {
		return true, 0
	}
	lag = UnknownLag
	for _, r := range v.ReplicasOf(p.ID) {
		if r.Region != name {
			continue
		}
		synced = synced || v.synced(r)
		own := r.Lag()
		if r.Conn != nil && own != UnknownLag && (lag == UnknownLag || own < lag) {
			lag = own
		}
	}
	return synced, lag
}

// synced reports whether a replica receives its primary's stream and has a complete copy.
func (v *View) synced(r *Node) bool {
	switch {
	case r.Conn == nil:
		return false
	case r.Regions.Members == nil: // The user may not run CLUSTER REGION.
		return r.unlinkedFor == nil && r.Lag() != UnknownLag
	}
	return r.Regions.Members[r.ID].Synced
}

// RegionWarnings describes what an operator must know besides the list: nodes that keep the mode off, an old region that
// still serves, and a lost active region.
func (v *View) RegionWarnings() (warnings []string) {
	if err := v.checkSupport(); err != nil {
		warnings = append(warnings, err.Error())
	} else if unset := v.withoutRegion(); len(unset) > 0 && len(v.RegionNames()) > 0 {
		warnings = append(warnings, fmt.Sprintf("cluster-region is not set on %s.", names(unset)))
	}
	if len(v.Unaware()) > 0 {
		warnings = append(warnings, v.describeUnaware())
	}
	if advice := v.promoteAdvice(); advice != "" {
		warnings = append(warnings, advice)
	}
	return warnings
}

func (v *View) withoutRegion() []*Node {
	return v.Filter(func(n *Node) bool { return n.Conn != nil && n.Region == "" })
}

// promotionCandidate returns the region to promote, or "" if a promotion is not the remedy. It is the remedy for an
// interrupted promotion, and if the voters have no majority and the active region lacks a copy of a shard.
func (v *View) promotionCandidate() string {
	r := v.Regions()
	if r.Promoting() && len(v.reachableIn(r.Promoted)) > 0 {
		return r.Promoted
	}
	if !r.On() || !v.lacksFixedMajority() {
		return ""
	}
	owners := v.currentOwners()
	copies := func(name string) (shards int) {
		for _, p := range owners {
			if slices.ContainsFunc(v.reachableIn(name), func(n *Node) bool { return n == p || n.Primary == p.ID }) {
				shards++
			}
		}
		return shards
	}
	best := r.Active
	for _, name := range v.RegionNames() {
		if copies(name) > copies(best) {
			best = name
		}
	}
	if best == r.Active && !r.Switching() || copies(best) == 0 {
		return ""
	}
	return best
}

// promoteAdvice recommends a promotion, or returns "".
func (v *View) promoteAdvice() string {
	name, r := v.promotionCandidate(), v.Regions()
	if name == "" {
		return ""
	}
	command := CommandLine(v.Flags, "region", v.reachableIn(name)[0].Addr, "promote", name)
	if r.Promoting() && name == r.Promoted {
		return "The promotion of region " + name + " has not reached every shard. If it was interrupted, repeat it:" + command
	}
	return fmt.Sprintf("No majority of the voters is reachable. Restart the lost nodes or, if their region is lost, promote region %s. "+
		"Writes that it has not received are lost:%s", name, command)
}

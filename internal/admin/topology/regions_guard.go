package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/region"
)

// The nodes refuse most of what these functions refuse, but only after a subcommand has asked its question or begun its work.

// CheckRegionsSteady returns an error during a switch or a promotion, and while the old region has not learned of one.
func (v *View) CheckRegionsSteady() error {
	switch r := v.Regions(); {
	case len(v.Unaware()) > 0:
		return errors.New(v.describeUnaware())
	case r.Promoting():
		return fmt.Errorf("the promotion of region %s has not reached every shard. If it was interrupted, repeat it:%s", r.Promoted, v.Command("region", "promote", r.Promoted))
	case r.Switching():
		return fmt.Errorf("a switch to region %s is in progress. To wait for its end, run:%s", r.Next, v.Command("region", "switch", r.Next))
	}
	return nil
}

// SlotHolders are the reachable primaries that have slots or may get some. An empty node in a standby region may not.
func (v *View) SlotHolders() []*Node {
	return slices.DeleteFunc(v.Primaries(), func(n *Node) bool { return n.Standby && n.Slots.Empty() })
}

// CheckTarget returns an error if the regions do not let a primary import slots in this way.
func (n *Node) CheckTarget(keyByKey bool) error {
	switch {
	case n.Standby:
		return fmt.Errorf("%s is outside the active region, so it cannot take slots: choose a primary in region %s", n.Addr, n.Regions.Active)
	case keyByKey && n.Regions.On():
		return errors.New("a cluster with an active region migrates slots only atomically, because a standby could otherwise lose keys: " +
			"do not use --key-by-key, and set masterauth on all nodes if they require a password")
	}
	return nil
}

// CheckRepairs returns an error if a repair must migrate keys one by one, which the regions do not allow.
func (v *View) CheckRepairs(repairs []*Repair) error {
	at := slices.IndexFunc(repairs, func(r *Repair) bool { return len(r.givers())+len(r.Losers) > 0 })
	r := v.Regions()
	if at < 0 || !r.On() {
		return nil
	}
	return fmt.Errorf("nothing was changed, because the keys of slots %s must be migrated one by one, which a cluster with an active region does not allow. "+
		"Turn the regions off for the repair:%s%s%s", Abridged(repairs[at].Slots.String()),
		v.Command("region", "off"), v.Command("fix"), v.Command("region", "switch", r.Active))
}

// CheckFailover returns an error if the regions do not let a replica replace its primary. forced means FORCE or TAKEOVER.
func (v *View) CheckFailover(replica *Node, forced bool) error {
	r, primary := v.Regions(), v.primaryOf(replica)
	running := primary != nil && (primary.Conn != nil || v.SeenAlive(primary))
	switch {
	case r.Promoting(), r.Switching() && running && !forced:
		return v.CheckRegionsSteady()
	case !replica.Standby:
		return nil
	case running:
		return fmt.Errorf("%s is a standby, so it does not replace a running primary. Specify a replica in region %s or, to move all shards to its region, run:%s",
			replica.Addr, r.Target(), v.Command("region", "switch", replica.Region))
	}
	return nil
}

// CheckForce returns an error if a node cannot become the only voter.
func (v *View) CheckForce(n *Node) error {
	switch {
	case !n.Standby:
		return nil
	case v.lacksFixedMajority():
		return fmt.Errorf("%s is a standby, which cannot vote. %s", n.Addr, v.forceAdvice())
	}
	return fmt.Errorf("%s is a standby, which cannot vote: specify a node in region %s", n.Addr, v.Regions().Active)
}

// StandbyWait returns what a slot migration has to wait for, if that is the reason of its error. It returns "" otherwise.
// advice says how to go on without that region. It is the node's own if the error names none.
func (v *View) StandbyWait(err error) (waitsFor, advice string) {
	if err == nil {
		return "", ""
	}
	_, waitsFor, _ = strings.Cut(err.Error(), region.WaitPrefix)
	waitsFor, advice, _ = strings.Cut(waitsFor, ". ")
	for _, name := range v.RegionNames() {
		if strings.Contains(waitsFor, "region '"+name+"'") {
			advice = "Add or start one that can keep up. To go on without that region, run:" +
				v.Command("region", "detach", name)
		}
	}
	return waitsFor, advice
}

// cutOff reports whether n is a standby without slots that a reachable node of the active region considers failing. It
// may answer this program, but its view of the cluster is outdated, and no change needs it.
func (v *View) cutOff(n *Node) bool {
	if !n.Standby || !n.Slots.Empty() {
		return false
	}
	suspects := func(l Line) bool { return l.ID == n.ID && (l.Has("fail") || l.Has("fail?")) }
	return slices.ContainsFunc(v.Nodes, func(other *Node) bool {
		return other.Conn != nil && !other.Standby && slices.ContainsFunc(other.Peers, suspects)
	})
}

// connected are the reachable nodes that are not cutOff.
func (v *View) connected() []*Node { return slices.DeleteFunc(v.Alive(), v.cutOff) }

package health

import (
	"cmp"
	"slices"
	"strings"
)

// Findings judges the fixed voters. The texts are about the cluster, so they do not follow the name of a node.
func (l *Layout) Findings() []Finding {
	var found findings
	if !slices.ContainsFunc(l.Members, func(m Member) bool { return m.OwnsSlots }) { // the cluster is not created yet
		return nil
	}
	if l.Fixed {
		l.judgeVoters(&found)
	}
	switch {
	case l.WaitsFor != "" && !l.Fixed:
		found.add(VotersWaiting, "", "the primaries still vote, because the start of fixed voters is waiting for %s.", strings.TrimRight(l.WaitsFor, "."))
	case l.WaitsFor != "" && (l.Changing || l.Wanted == 0):
		found.add(VotersWaiting, "", "a change of the voters is waiting for %s.", strings.TrimRight(l.WaitsFor, "."))
	case l.Changing || l.Fixed && l.Wanted == 0:
	case l.Fixed && len(l.Voters) < l.Wanted:
		found.add(TooFewVoters, "", "the cluster has only %d of %d voters. Add nodes or witnesses%s, which then get the missing votes.", len(l.Voters), l.Wanted, l.inActiveRegion())
	case l.Fixed || l.Wanted == 0:
		l.judgeWitnesses(&found)
	}
	return found
}

func (l *Layout) judgeVoters(found *findings) {
	down := l.names(func(m Member) bool {
		return !m.Up && (slices.Contains(l.Voters, m.ID) || slices.Contains(l.Former, m.ID))
	})
	switch {
	case down != "" && l.HasMajority():
		found.add(VoterUnreachable, "", "these voters are unreachable: %s. A majority is left. Restart them, or add a node that can take over a vote.", down)
	case down != "" && len(l.Survivors()) > 0: // RegionFindings has the advice
		found.add(VoterUnreachable, "", "these voters are unreachable: %s. No majority is left, so no primary serves and no replica is elected.", down)
	case down != "":
		found.add(VoterUnreachable, "", "these voters are unreachable: %s. No majority is left, so no primary serves and no replica is elected. Restart them. "+
			"Only if they are permanently lost, run CLUSTER VOTERS FORCE on one remaining node%s, which can lose writes and pauses the autopilot, if that is on.", down, l.inActiveRegion())
	}
	if names := l.names(func(m Member) bool { return slices.Contains(l.Abstaining, m.ID) }); names != "" {
		found.add(VoterAbstains, "", "these voters cannot vote, because they have lost their state or cannot write to their disks: %s. "+
			"If a disk is full, free it. The other voters move or renew such a vote, as long as they have a majority.", names)
	}
	votes := map[string]int{} // of every zone with a node that is up
	for _, m := range l.Members {
		if m.Zone != "" && m.Up && !m.Standby {
			n := votes[m.Zone]
			if slices.Contains(l.Voters, m.ID) {
				n++
			}
			votes[m.Zone] = n
		}
	}
	for zone, n := range votes {
		if len(votes) >= 3 && 2*n > len(l.Voters) && len(l.Voters) >= 3 && !l.Changing {
			found.add(VotersInOneZone, "", "%d of %d voters are in availability zone %s, although the cluster spans %d zones. If that zone fails, the cluster is down. "+
				"Move a vote out of it with CLUSTER VOTERS REMOVE.", n, len(l.Voters), zone, len(votes))
		}
	}
}

func (l *Layout) judgeWitnesses(found *findings) {
	idle := l.names(func(m Member) bool { return m.Witness && m.Up && !m.Standby && !slices.Contains(l.Voters, m.ID) })
	switch {
	case idle == "":
	case l.Fixed:
		found.add(IdleWitness, "", "these witnesses have no vote: %s. They only stand by for a voter that fails. "+
			"To use them, move a vote with CLUSTER VOTERS REMOVE, or raise the number of voters.", idle)
	default:
		found.add(IdleWitness, "CLUSTER VOTERS SET 3", "these witnesses have no vote, because the primaries vote: %s. To use fixed voters, run:", idle)
	}
}

// inActiveRegion limits advice to the nodes that can vote. It is "" without an active region.
func (l *Layout) inActiveRegion() string {
	if l.Regions.Active == "" {
		return ""
	}
	return " in region " + l.Regions.Active
}

// names lists the addresses of some members.
func (l *Layout) names(keep func(Member) bool) string {
	var names []string
	for _, m := range l.Members {
		if keep(m) {
			names = append(names, cmp.Or(m.Address, m.ID))
		}
	}
	return strings.Join(names, " ")
}

package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/region"
)

// Regions is the part of a Layout about standby regions. The zero value is a cluster without them.
type Regions struct {
	State    string // as in CLUSTER REGION
	Active   string
	Next     string
	Promoted string
	Detached []string
	WaitsFor string

	// Piloted means that the autopilot gives new nodes their roles.
	Piloted bool
	// Command formats a subcommand of `clusternode cluster` with the address of a node. If it is nil, the texts have HOST:PORT.
	Command func(subcommand string, args ...string) string
	// AddReplica formats the command that makes a new node a replica of a primary. It may be nil too.
	AddReplica func(primary string) string
}

// namesShown limits the nodes that a finding about regions lists.
const namesShown = 12

// RegionFindings judges the regions. The texts are about the cluster, so they do not follow the name of a node.
func (l *Layout) RegionFindings() []Finding {
	if l.Regions.State == "" || !slices.ContainsFunc(l.Members, func(m Member) bool { return m.OwnsSlots }) {
		return nil
	}
	j := regionJudge{Layout: l, Regions: l.Regions}
	if j.Command == nil {
		j.Command = func(subcommand string, args ...string) string {
			return fmt.Sprintf(" clusternode cluster %s HOST:PORT %s", subcommand, strings.Join(args, " "))
		}
	}
	if j.AddReplica == nil {
		j.AddReplica = func(primary string) string {
			return " clusternode cluster add-node NEW_HOST:PORT HOST:PORT --replica --primary-id " + primary
		}
	}
	j.judge()
	return j.found
}

// Survivors returns the regions that could be promoted, if no node of the active region is up.
func (l *Layout) Survivors() []string {
	active := l.Regions.Active
	if active == "" || slices.ContainsFunc(l.Members, func(m Member) bool { return m.Up && m.Region == active }) {
		return nil
	}
	return l.regionsOf(func(m Member) bool { return m.Up && !m.Witness })
}

// regionsOf returns the regions of some members, sorted.
func (l *Layout) regionsOf(keep func(Member) bool) (names []string) {
	for _, m := range l.Members {
		if m.Region != "" && keep(m) && !slices.Contains(names, m.Region) {
			names = append(names, m.Region)
		}
	}
	slices.Sort(names)
	return names
}

// someNames is names with a limit.
func (l *Layout) someNames(keep func(Member) bool) string {
	names := strings.Fields(l.names(keep))
	if more := len(names) - namesShown; more > 0 {
		names = append(names[:namesShown], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, " ")
}

// regionJudge collects the findings of RegionFindings.
type regionJudge struct {
	Layout *Layout
	Regions
	found findings
}

// report adds a finding, or extends the one of the same kind, because each kind occurs at most once.
func (j *regionJudge) report(kind Kind, format string, args ...any) {
	at := slices.IndexFunc(j.found, func(f Finding) bool { return f.Kind == kind })
	if at < 0 {
		j.found.add(kind, "", format, args...)
		return
	}
	separator := " Also, "
	if strings.Contains(j.found[at].Text, "\n") { // it ends with a command on its own line
		separator = "\nAlso, "
	}
	j.found[at].Text += separator + fmt.Sprintf(format, args...)
}

func (j *regionJudge) judge() {
	l := j.Layout
	waitsFor := strings.TrimRight(cmp.Or(j.WaitsFor, "the voters to commit its next step"), ".")
	if j.State == region.StateStarting {
		j.report(RegionsWaiting, "no region is active, so nodes in other regions can vote, delay writes and be elected. The cluster is waiting for %s.", waitsFor)
	}
	if j.Active == "" {
		return
	}
	if survivors := l.Survivors(); len(survivors) > 0 {
		j.report(RegionLost, "no node of the active region %s responds. Restart them, or repair the network. If the region is lost, make sure that its "+
			"nodes are stopped or cut off from their clients, and promote region %s. Writes that it has not received are lost:%s",
			j.Active, survivors[0], j.Command("region", "promote", survivors[0]))
		return
	}
	switch j.State {
	case region.StatePromoting:
		j.report(PromotionIncomplete, "the promotion of region %s has not reached every shard. If it was interrupted, repeat it:%s",
			j.Promoted, j.Command("region", "promote", j.Promoted))
	case region.StateSwitching:
		j.report(RegionSwitching, "a switch to region %s is in progress, so slots cannot be migrated. It is waiting for %s. "+
			"If that cannot be provided, switch back.", j.Next, waitsFor)
	default:
		j.judgePrimaries()
	}
	if unset := l.someNames(func(m Member) bool { return m.Standby && m.Region == "" && m.Up }); unset != "" {
		j.report(RegionUnset, "these nodes have no region, so they count as standbys that can never be promoted: %s. "+
			"On each, add cluster-region NAME to the configuration file, and run CONFIG SET cluster-region NAME.", unset)
	}
	standbys := l.regionsOf(func(m Member) bool { return m.Standby })
	if len(standbys) == 0 && j.State == region.StateOn {
		j.report(StandbyMissing, "the cluster has no standby region, so it would not survive the loss of region %s. "+
			"For each shard, start an empty node with another cluster-region. %s", j.Active, j.addAdvice(func(Member) bool { return true }))
	}
	for _, name := range standbys {
		j.judgeStandbys(name)
	}
}

func (j *regionJudge) judgePrimaries() {
	if outside := j.Layout.someNames(func(m Member) bool { return m.OwnsSlots && m.Standby }); outside != "" {
		j.report(PrimaryOutsideRegion, "these primaries are outside the active region %s: %s. Each hands its shard back to a replica in that region "+
			"as soon as one has caught up. If this lasts, start or add such a replica.", j.Active, outside)
	}
}

// judgeStandbys judges one standby region.
func (j *regionJudge) judgeStandbys(name string) {
	l := j.Layout
	var nodes, up int
	for _, m := range l.Members {
		if m.Region != name {
			continue
		}
		nodes++
		if m.Up {
			up++
		}
	}
	switch {
	case slices.Contains(j.Detached, name):
		j.report(RegionDetached, "region %s is detached, and %d of its %d nodes respond. Reshards do not wait for it, so its promotion could lose keys of any age. "+
			"When its nodes are back, attach it:%s", name, up, nodes, j.Command("region", "attach", name))
		return
	case up == 0:
		j.report(StandbyUnreachable, "no node of the standby region %s responds. The active region is not affected, but its loss would be an outage, "+
			"and reshards wait. Restart the nodes, or repair the network. To reshard without that region, run:%s", name, j.Command("region", "detach", name))
		return
	case up < nodes:
		j.report(StandbyUnreachable, "these standbys in region %s do not respond: %s. Restart them, or replace those that are permanently lost.",
			name, l.someNames(func(m Member) bool { return m.Region == name && !m.Up }))
	}
	j.judgeCopies(name)
	if needed := min(l.Wanted, 3); nodes < needed {
		j.report(RegionTooSmall, "the standby region %s has nodes for only %d of %d voters. After a switch or a promotion, the loss of one node there "+
			"could stop the cluster. Add nodes or witnesses with cluster-region %[1]s.", name, nodes, needed)
	}
}

// judgeCopies finds the shards that a standby region could not serve.
func (j *regionJudge) judgeCopies(name string) {
	present, synced := map[string]bool{}, map[string]bool{} // by primary
	for _, m := range j.Layout.Members {
		if m.Region == name {
			shard := cmp.Or(m.Primary, m.ID)
			present[shard] = true
			synced[shard] = synced[shard] || m.Up && (m.Synced || m.OwnsSlots)
		}
	}
	lacking := func(m Member) bool { return m.OwnsSlots && m.Up && !synced[m.ID] }
	primaries := j.Layout.someNames(lacking)
	if primaries == "" {
		return
	}
	advice := "Wait until its standbys have synchronized, and restart those that are down."
	if alone := func(m Member) bool { return lacking(m) && !present[m.ID] }; slices.ContainsFunc(j.Layout.Members, alone) {
		advice = "For each shard without a node there, start an empty node with cluster-region " + name + ". " + j.addAdvice(alone)
	}
	j.report(StandbyMissing, "region %s has no synchronized standby of %s, so it may lack keys after a promotion, and a switch is refused. %s", name, primaries, advice)
}

// addAdvice says how a new node becomes a standby of the first primary that matches.
func (j *regionJudge) addAdvice(match func(Member) bool) string {
	if j.Piloted {
		return "The autopilot makes it a standby."
	}
	at := slices.IndexFunc(j.Layout.Members, func(m Member) bool { return m.OwnsSlots && match(m) })
	return "Then add it:" + j.AddReplica(j.Layout.Members[at].ID)
}

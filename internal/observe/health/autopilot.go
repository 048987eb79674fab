package health

import "strings"

// Autopilot is the state of the autopilot, as CLUSTER AUTOPILOT gives it.
type Autopilot struct {
	State, WaitsFor, Paused string

	JoinNotRecorded string // why this node cannot change "cluster-autopilot once" to "join"
	StaleSeeds      StaleSeeds
	Damages         int // how often this node has set damaged files aside in the last 7 days
}

// StaleSeeds are the entries of a node's cluster-seeds that lead to no member.
type StaleSeeds struct {
	Entries      string // separated by spaces
	NeedsRestart bool   // the node does not notice a change, as the directive is not in its main file
}

// judge finds the states that concern only this node.
func (a Autopilot) judge(l *findings) {
	if a.JoinNotRecorded != "" {
		l.add(JoinNotRecorded, "CONFIG SET cluster-autopilot join", "cannot record that its cluster has formed (%s). If all nodes lost their data directories, "+
			"they would found an empty cluster. Replace once with join in its cluster-autopilot directive, and run:", a.JoinNotRecorded)
	}
	if a.Damages > 1 {
		l.add(RepeatedDamage, "",
			"has found damaged files at %d starts in the last 7 days, so its disk may be failing. "+
				"Replace the disk or the host. If the cause was another one, delete the damaged-* directories in its "+
				"dir.", a.Damages)
	}
	if s := a.StaleSeeds; s.Entries != "" {
		where := "in its configuration file, where they count from its next start"
		if s.NeedsRestart {
			where = "where the directive is set, and restart the node"
		}
		l.add(SeedsStale, "", "has seeds that are not members: %s. After a loss of data, it may be unable to rejoin or to found the cluster again. "+
			"Unless they are about to join, replace them with current members in cluster-seeds, %s.", s.Entries, where)
	}
}

// Findings judges the autopilot. The texts are about the cluster, so they do not follow the name of a node.
func (a Autopilot) Findings() []Finding {
	var found findings
	waitsFor := strings.TrimRight(a.WaitsFor, ".")
	switch {
	case a.State == "paused":
		found.add(AutopilotPaused, "CLUSTER AUTOPILOT RESUME", "the autopilot is paused, so it repairs nothing. %s To resume it, run:", a.Paused)
	case waitsFor == "":
	case a.State == "forming" && strings.Contains(waitsFor, "as no node has cluster-autopilot yes"):
		found.add(AutopilotWaiting, "", "the cluster has not formed. The autopilot is waiting for %s. "+
			"If all nodes have lost their data, follow \"Recover from the loss of all nodes\" in "+
			"docs/start/production.md, or with Helm in docs/start/kubernetes.md.", waitsFor)
	case a.State == "forming":
		found.add(AutopilotWaiting, "", "the cluster has not formed. The autopilot is waiting for %s.", waitsFor)
	case a.State == "starting":
		found.add(AutopilotWaiting, "", "the autopilot has not started. It is waiting for %s.", waitsFor)
	case a.State == "waiting":
		found.add(AutopilotWaiting, "", "the autopilot is waiting for %s.", waitsFor)
	}
	return found
}

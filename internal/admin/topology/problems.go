package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/health"
	"clusternode/slots"
)

// Problem is something that is wrong with a cluster, and what helps.
type Problem struct {
	Kind health.Kind `json:"kind"`
	Text string      `json:"text"`
}

// Kinds of problems that are found by comparing nodes.
const (
	KindUnreachable  = health.Unreachable
	kindDisagreement = health.Disagreement
	kindOpen         = health.OpenSlots
	KindUncovered    = health.Uncovered
	kindOwners       = health.SeveralOwners
	kindStrays       = health.StrayKeys
	KindFunctions    = health.FunctionsDiffer
	KindUsers        = health.UsersDiffer
	KindDatabases    = health.DatabasesDiffer
	kindDurability   = health.Durability
	KindOpenBus      = health.OpenBus
	KindZones        = health.Zones
	KindResharding   = health.Resharding
)

// claims are the slots with the nodes that call them theirs.
func (v *View) claims() (of [slots.Count][]*Node) {
	for _, n := range v.Primaries() {
		for s := range n.Slots.All() {
			of[s] = append(of[s], n)
		}
	}
	return of
}

// Problems looks at what the nodes have said.
func (v *View) Problems() []Problem { return v.problemsOf(v.Nodes) }

// problemsOf reports only some nodes if they do not answer.
func (v *View) problemsOf(needed []*Node) []Problem {
	var out []Problem
	add := func(kind health.Kind, format string, args ...any) {
		out = append(out, Problem{kind, fmt.Sprintf(format, args...)})
	}
	for _, n := range needed {
		if p, refuses := v.refusal(n); refuses {
			out = append(out, p)
		} else if n.refusesLogin() && len(v.Alive()) > 0 {
			out = append(out, outdatedPassword(n, v.Alive()[0]))
		} else if n.Err != nil && !v.replaced(n) {
			add(KindUnreachable, "%v\n%s", n.Err, v.RecoveryAdvice(n))
		}
	}
	v.openSlots(add)
	var uncovered, several slots.Set
	for s, owners := range v.claims() {
		switch {
		case len(owners) == 0:
			uncovered.Add(slots.Slot(s))
		case len(owners) > 1:
			several.Add(slots.Slot(s))
		}
	}
	if !uncovered.Empty() {
		unassigned, advice := uncovered, "Recover the unreachable primaries as described above."
		for _, n := range v.LostPrimaries() {
			unassigned.Subtract(&n.Slots)
		}
		if holders := v.stranded(); len(holders) > 0 && !unassigned.Empty() {
			advice = fmt.Sprintf("Their keys may be on %s, so do not reset or flush those nodes. %s", names(holders), v.fixAdvice())
		} else if a := v.Autopilot(); a.Enabled() && len(v.owners()) == 0 && a.State != "waiting" {
			advice = a.Activity()
		} else if len(v.Nodes) == 1 && v.Nodes[0].Empty() == nil {
			advice = v.createAdvice()
		} else if !unassigned.Empty() {
			advice = v.fixAdvice()
		} else if v.FailoversExpected() {
			advice = "Wait for the failover."
		}
		add(KindUncovered, "%s not covered by a reachable primary: %s. %s", errtext.Count(uncovered.Len(), "slot"), &uncovered, advice)
	}
	if !several.Empty() {
		add(kindOwners, "%s claimed by multiple primaries: %s. %s", errtext.Count(several.Len(), "slot"), &several, v.fixAdvice())
	}
	if views := v.opinions(); len(views) > 1 {
		add(kindDisagreement, "the nodes disagree about the cluster configuration. These groups differ: %s. "+
			"Try again in a few seconds. If this persists, compare their CLUSTER NODES replies and check the cluster bus connections between them.", strings.Join(views, " | "))
	}
	return out
}

func (v *View) openSlots(add func(kind health.Kind, format string, args ...any)) {
	for _, n := range v.Primaries() { // replicas repeat the open slots of their primaries
		for i, open := range []map[slots.Slot]string{n.Migrating, n.Importing} {
			by := map[string]*slots.Set{}
			for s, id := range open {
				if by[id] == nil {
					by[id] = new(slots.Set)
				}
				by[id].Add(s)
			}
			for _, id := range slices.Sorted(maps.Keys(by)) {
				from, to := n.Addr, v.NameOf(id)
				if i == 1 {
					from, to = to, from
				}
				what := "slot %s is migrating"
				if by[id].Len() > 1 {
					what = "slots %s are migrating"
				}
				add(kindOpen, what+" from %s to %s. If a migration is running, wait for it. Otherwise it was interrupted. %s", by[id], from, to, v.fixAdvice())
			}
		}
	}
}

func (v *View) NameOf(id string) string {
	for _, n := range v.Nodes {
		if n.ID == id && !n.Has("noaddr") {
			return n.Addr
		}
	}
	return id
}

// opinions groups the nodes by what they hold for the cluster's state; one group means agreement.
func (v *View) opinions() []string {
	groups := v.groupByOpinion(nil)
	if len(groups) > 1 {
		groups = v.groupByOpinion(v.UnsavedReplicas()) // their own findings name the cause
	}
	var out []string
	for _, addrs := range groups {
		out = append(out, strings.Join(addrs, " "))
	}
	slices.SortFunc(out, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), strings.Compare(a, b)) })
	return out
}

func (v *View) groupByOpinion(anyRole []*Node) map[string][]string {
	groups := map[string][]string{}
	for _, n := range v.connected() {
		opinion := n.opinion(anyRole...)
		groups[opinion] = append(groups[opinion], n.Addr)
	}
	return groups
}

// opinion is who owns what and who follows whom as the node sees it, in a form that can be compared. It leaves out whom
// the nodes in anyRole follow.
func (n *Node) opinion(anyRole ...*Node) string {
	if n.Fingerprint != "" {
		return n.Fingerprint
	}
	var rows []string
	for _, l := range n.Peers {
		if slices.ContainsFunc(anyRole, func(o *Node) bool { return o.ID == l.ID }) {
			l.Primary = ""
		}
		if !l.Has("handshake") {
			rows = append(rows, l.ID+" "+l.Primary+" "+l.Slots.String())
		}
	}
	slices.Sort(rows)
	return strings.Join(rows, "\n")
}

// SettingProblems asks the nodes for their function libraries, databases, users and bus authentication.
func (s *Access) SettingProblems(v *View) (problems, warnings []Problem) {
	problems = append(s.libraryProblems(v), v.databaseProblems()...)
	var users map[*Node]userSet
	comparable := atOneSharedVersion(v, func() map[*Node]userSet {
		users = s.listUsers(v)
		return maps.Clone(users)
	})
	return append(problems, v.userProblems(comparable)...), s.busWarnings(v, users)
}

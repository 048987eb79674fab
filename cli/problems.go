package cli

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/health"
	"clusternode/slots"
)

// problem is something that is wrong with a cluster, and what helps.
type problem struct {
	Kind health.Kind `json:"kind"`
	Text string      `json:"text"`
}

// Kinds of problems that are found by comparing nodes.
const (
	kindUnreachable  = health.Unreachable
	kindDisagreement = health.Disagreement
	kindOpen         = health.OpenSlots
	kindUncovered    = health.Uncovered
	kindOwners       = health.SeveralOwners
	kindStrays       = health.StrayKeys
	kindFunctions    = health.FunctionsDiffer
	kindUsers        = health.UsersDiffer
	kindDatabases    = health.DatabasesDiffer
	kindDurability   = health.Durability
	kindOpenBus      = health.OpenBus
	kindZones        = health.Zones
)

// claims are the slots with the nodes that call them theirs.
func (v *view) claims() (of [slots.Count][]*node) {
	for _, n := range v.primaries() {
		for s := range n.Slots.All() {
			of[s] = append(of[s], n)
		}
	}
	return of
}

// problems looks at what the nodes have said.
func (v *view) problems() []problem {
	var out []problem
	add := func(kind health.Kind, format string, args ...any) {
		out = append(out, problem{kind, fmt.Sprintf(format, args...)})
	}
	for _, n := range v.nodes {
		if p, refuses := v.refusal(n); refuses {
			out = append(out, p)
		} else if n.err != nil && !v.replaced(n) {
			add(kindUnreachable, "%v\n%s", n.err, v.recoveryAdvice(n))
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
		for _, n := range v.lostPrimaries() {
			unassigned.Subtract(&n.Slots)
		}
		if len(v.nodes) == 1 && v.nodes[0].empty() == nil {
			advice = v.createAdvice()
		} else if !unassigned.Empty() {
			advice = v.fixAdvice()
		}
		add(kindUncovered, "%s not covered by a reachable primary: %s. %s", count(uncovered.Len(), "slot"), &uncovered, advice)
	}
	if !several.Empty() {
		add(kindOwners, "%s claimed by multiple primaries: %s. %s", count(several.Len(), "slot"), &several, v.fixAdvice())
	}
	if views := v.opinions(); len(views) > 1 {
		add(kindDisagreement, "the nodes disagree about the cluster configuration. These groups differ: %s. "+
			"Try again in a few seconds. If this persists, compare their CLUSTER NODES replies and check the cluster bus connections between them.", strings.Join(views, " | "))
	}
	return out
}

// lookServed is look for verbs that need the owner of every slot.
func (s *session) lookServed() (*view, error) {
	v, err := s.look(s.target())
	if err != nil {
		return nil, err
	}
	if err := s.served(v); err != nil {
		v.close()
		return nil, err
	}
	return v, nil
}

// served prints all problems. An error is what is wrong with slots: a node that is down matters only if nobody has taken its place.
func (s *session) served(v *view) error {
	bad := 0
	for _, p := range v.problems() {
		s.out.problem(p.Text)
		if ofSlots(p.Kind) {
			bad++
		}
	}
	if bad > 0 {
		return errors.New("the cluster is not healthy: resolve the problems that the check subcommand reports, then try again")
	}
	return nil
}

func (v *view) openSlots(add func(kind health.Kind, format string, args ...any)) {
	for _, n := range v.primaries() { // replicas repeat the open slots of their primaries
		for i, open := range []map[slots.Slot]string{n.Migrating, n.Importing} {
			by := map[string]*slots.Set{}
			for s, id := range open {
				if by[id] == nil {
					by[id] = new(slots.Set)
				}
				by[id].Add(s)
			}
			for _, id := range slices.Sorted(maps.Keys(by)) {
				from, to := n.addr, v.nameOf(id)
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

func (v *view) nameOf(id string) string {
	for _, n := range v.nodes {
		if n.ID == id {
			return n.addr
		}
	}
	return id
}

// opinions groups the nodes by what they hold for the cluster's state; one group means agreement.
func (v *view) opinions() []string {
	groups := map[string][]string{}
	for _, n := range v.alive() {
		groups[n.opinion()] = append(groups[n.opinion()], n.addr)
	}
	var out []string
	for _, addrs := range groups {
		out = append(out, strings.Join(addrs, " "))
	}
	slices.SortFunc(out, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), strings.Compare(a, b)) })
	return out
}

// opinion is who owns what and who follows whom as the node sees it, in a form that can be compared.
func (n *node) opinion() string {
	if n.fingerprint != "" {
		return n.fingerprint
	}
	var rows []string
	for _, l := range n.peers {
		if !l.has("handshake") {
			rows = append(rows, l.ID+" "+l.Primary+" "+l.Slots.String())
		}
	}
	slices.Sort(rows)
	return strings.Join(rows, "\n")
}

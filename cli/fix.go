package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

var fixSubcommand = subcommand{
	name: "fix", args: "HOST:PORT", least: 1, most: 2,
	summary: "Repair uncovered, open and multiply owned slots",
	description: `Completes interrupted slot migrations, assigns uncovered slots, picks one
owner for slots that have several, and moves keys to the owner of their slot.
If two nodes have different values for a key, both are kept and the key is
reported.

An uncovered slot goes to the node that has its keys. If that is a replica, it
is promoted. For slots whose keys are lost, fix prints a restore command.

--dry-run prints the repairs without applying them. Do not run fix during a
slot migration.`,
	example: "clusternode cluster fix 127.0.0.1:7000 --dry-run",
	options: []string{"dry-run", "fix-with-unreachable-primaries", "replace", "yes", "timeout", "pipeline"},
	run:     runFix,
}

type repairReport struct {
	Slots string `json:"slots"`
	Owner string `json:"owner"`
	Keys  int    `json:"keys"`
	Text  string `json:"text"`
}

type fixResult struct {
	Repairs  []repairReport     `json:"repairs"`
	Problems []topology.Problem `json:"problems"` // that are left
	Advice   string             `json:"advice,omitempty"`
}

func runFix(s *session) (any, error) {
	v, err := s.Look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := s.mayFix(v); err != nil {
		return nil, err
	}
	if err := v.Alive()[0].CheckNotFounding(s.Flags); err != nil {
		return nil, err
	}
	keys, err := v.KeyCounts()
	if err != nil {
		return nil, err
	}
	repairs := v.Repairs(keys)
	result := fixResult{Repairs: []repairReport{}, Problems: v.Problems()}
	total := 0
	for _, r := range repairs {
		result.Repairs = append(result.Repairs, repairReport{r.Slots.String(), r.Owner.Addr, r.Keys, r.String()})
		total += r.Keys
		s.out.sayf("%s", r)
	}
	if result.Advice = v.RestoreAdvice(keys); result.Advice != "" {
		s.out.sayf("%s", result.Advice)
	}
	if s.o.dryRun {
		if len(repairs) > 0 {
			return result, fmt.Errorf("%s needed: run fix without --dry-run to apply the changes", errtext.Count(len(repairs), "repair"))
		}
		return result, s.printProblems(result.Problems)
	}
	if err := v.CheckRepairs(repairs); err != nil {
		return result, err
	}
	if len(repairs) > 0 {
		if err := s.confirmFor(v, "Apply these repairs?"); err != nil {
			return result, err
		}
	}
	m := &mover{s: s, v: v, progress: newProgress(s.out, total), merge: true}
	err = m.repair(repairs)
	m.progress.end()
	if err != nil {
		return result, err
	}
	if err := v.Settle(&s.Access); err != nil {
		return result, err
	}
	result.Problems = append([]topology.Problem{}, v.Problems()...)
	return result, s.printProblems(result.Problems)
}

// mayFix refuses to give away slots of a primary that may come back.
func (s *session) mayFix(v *topology.View) error {
	for _, n := range v.Nodes {
		if n.Conn != nil || n.Replica() || n.Slots.Empty() {
			continue
		}
		if v.Successor(n) != nil || !s.o.unreachableToo {
			return fmt.Errorf("%w\n%s", n.Err, v.RecoveryAdvice(n))
		}
	}
	return v.CheckFixable()
}

// repair carries out what was decided. First every slot gets its one owner, as nodes move no keys while the cluster is down.
func (m *mover) repair(repairs []*topology.Repair) error {
	changed := false
	for _, r := range repairs {
		if r.Claims || len(r.Losers) > 0 {
			changed = true
			if err := appoint(r); err != nil {
				return err
			}
		}
	}
	if changed {
		if err := m.s.Await(topology.SettleLimit, func() error { return m.v.Each(m.v.Primaries(), (*topology.Node).Up) }); err != nil {
			return err
		}
	}
	var errs []error
	for _, r := range repairs {
		for slot := range r.Slots.All() {
			if err := m.s.Ctx.Err(); err != nil {
				return errors.Join(append(errs, errors.New("interrupted; run fix again to complete the repair"))...)
			}
			errs = append(errs, m.unite(r, slot))
		}
	}
	return errors.Join(errs...)
}

// appoint makes one node the owner. Who loses a slot becomes an importer of it at the same moment: importers keep their keys, whatever they hear.
func appoint(r *topology.Repair) error {
	if len(r.Losers) > 0 && (r.Owner.Synchronous || slices.ContainsFunc(r.Losers, func(n *topology.Node) bool { return n.Synchronous })) {
		return fmt.Errorf("the keys of slots %s must be migrated one by one, which synchronous replication does not allow. "+
			"Set cluster-durability async on all nodes, run fix again, and then restore the setting", &r.Slots)
	}
	for _, loser := range r.Losers {
		if err := requireNoPinnedKeys(loser, &r.Slots); err != nil {
			return err
		}
	}
	for _, loser := range r.Losers {
		for slot := range r.Slots.All() {
			word := strconv.Itoa(int(slot))
			commands := [][]string{{"CLUSTER", "DELSLOTS", word}, {"CLUSTER", "SETSLOT", word, "NODE", r.Owner.ID}}
			if !loser.HoldsPinned(slot) {
				commands = append(commands, []string{"CLUSTER", "SETSLOT", word, "IMPORTING", r.Owner.ID})
			}
			// With the archive on, IMPORTING is refused only if there are no keys to keep.
			if err := loser.Conn.RetryLost(func() error { return transaction(loser, commands...) }); err != nil && !refusedForArchive(err) {
				return err
			}
		}
	}
	if r.Owner.Replica() {
		if err := promote(r.Owner); err != nil {
			return err
		}
	}
	// All others believe who has the greatest epoch. The owner itself needs it first: it would give the slots back to a node that is gone.
	if _, err := r.Owner.Conn.Do("CLUSTER", "BUMPEPOCH"); err != nil || !r.Claims {
		return err
	}
	return r.Owner.Conn.RetryLost(func() error { return claimSlots(r.Owner, &r.Slots) })
}

// promote makes a replica a primary. It cannot be elected, because its own primary has no slots.
func promote(n *topology.Node) error {
	err := n.Conn.Ensure([]string{"CLUSTER", "FAILOVER", "TAKEOVER"}, func() (bool, error) {
		err := n.Refresh()
		return !n.Replica(), err
	})
	if err != nil {
		return err
	}
	return n.Refresh()
}

// requireNoPinnedKeys fails if a node would lose keys with one of the slots, because they cannot migrate key by key.
func requireNoPinnedKeys(n *topology.Node, set *slots.Set) error {
	var pinned slots.Set
	for slot := range set.All() {
		if n.HoldsPinned(slot) {
			pinned.Add(slot)
		}
	}
	if pinned.Empty() {
		return nil
	}
	counts, err := n.KeysBySlot(&pinned)
	if err == nil && len(counts) > 0 {
		err = fmt.Errorf("%s has keys in slots with pinned databases (%s), which cannot be merged with the owner's. "+
			"Save the keys that you need, delete them on that node with CLUSTER FLUSHSLOT, and run fix again", n.Addr, &pinned)
	}
	return err
}

// claimSlots makes a node the owner of slots. It may believe that a node has them which is gone: then they are busy until it deletes them, and would
// be again a moment later without the transaction.
func claimSlots(n *topology.Node, set *slots.Set) error {
	if err := n.Refresh(); err != nil {
		return err
	}
	var busy slots.Set
	for _, l := range n.Peers {
		for slot := range l.Slots.All() {
			if set.Has(slot) {
				busy.Add(slot)
			}
		}
	}
	commands := [][]string{append([]string{"CLUSTER", "ADDSLOTS"}, topology.SlotWords(set)...)}
	if !busy.Empty() {
		commands = append([][]string{append([]string{"CLUSTER", "DELSLOTS"}, topology.SlotWords(&busy)...)}, commands...)
	}
	return transaction(n, commands...)
}

// transaction runs commands between MULTI and EXEC; an error of any of them is an error.
func transaction(n *topology.Node, commands ...[]string) error {
	replies, err := n.Conn.All(slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})...)
	if err != nil {
		return err
	}
	for _, v := range replies[len(replies)-1].Elems {
		if v.IsError() {
			return n.Conn.Refused(v.Str)
		}
	}
	return nil
}

// unite brings all keys of a slot to its owner and closes it everywhere.
func (m *mover) unite(r *topology.Repair, slot slots.Slot) error {
	one := []slots.Slot{slot}
	if r.Source != nil {
		if err := m.group(r.Source, r.Owner, one); err != nil {
			return err
		}
	}
	if len(r.Gather) > 0 || slices.Contains(r.Marked, r.Owner) {
		if _, err := r.Owner.Conn.All(setSlots(one, "STABLE")...); err != nil {
			return err
		}
	}
	for _, n := range r.Gather {
		// Only an importer works with keys of a slot that is not its own.
		// One that kept keys of other databases has this state already, and refuses NODE.
		if _, err := n.Conn.All(setSlots(one, "NODE", r.Owner.ID)...); err != nil && !strings.Contains(client.ErrorReply(err), "still hold keys") {
			return err
		}
		if _, err := n.Conn.All(setSlots(one, "IMPORTING", r.Owner.ID)...); refusedForArchive(err) {
			continue // its keys have expired
		} else if err != nil {
			return err
		}
		if err := m.keys(n, r.Owner, slot); err != nil {
			return fmt.Errorf("slot %d from %s to %s: %w", slot, n.Addr, r.Owner.Addr, err)
		}
	}
	for _, n := range slices.Concat(r.Gather, r.Losers, r.Marked) {
		if n == r.Owner {
			continue
		}
		if _, err := n.Conn.All(setSlots(one, "STABLE")...); err != nil {
			return err
		}
	}
	return nil
}

package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

var fixVerb = verb{
	name: "fix", args: "HOST:PORT", least: 1, most: 2,
	summary: "Repair uncovered, open and multiply owned slots",
	story: `Completes interrupted slot migrations, assigns uncovered slots, picks one
owner for slots that have several, and moves keys to the owner of their slot.
If two nodes have different values for a key, both are kept and the key is
reported.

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
	Repairs  []repairReport `json:"repairs"`
	Problems []problem      `json:"problems"` // that are left
}

func runFix(s *session) (any, error) {
	v, err := s.look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.close()
	if err := s.mayFix(v); err != nil {
		return nil, err
	}
	keys, err := v.keyCounts()
	if err != nil {
		return nil, err
	}
	repairs := v.repairs(keys)
	result := fixResult{Repairs: []repairReport{}, Problems: v.problems()}
	total := 0
	for _, r := range repairs {
		result.Repairs = append(result.Repairs, repairReport{r.slots.String(), r.owner.addr, r.keys, r.String()})
		total += r.keys
		s.out.sayf("%s", r)
	}
	if s.o.dryRun {
		if len(repairs) > 0 {
			return result, fmt.Errorf("%s needed: run fix without --dry-run to apply the changes", count(len(repairs), "repair"))
		}
		return result, s.printProblems(result.Problems)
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
	if err := v.settle(&s.access); err != nil {
		return result, err
	}
	result.Problems = append([]problem{}, v.problems()...)
	return result, s.printProblems(result.Problems)
}

// mayFix refuses to give away slots of a primary that may come back.
func (s *session) mayFix(v *view) error {
	if len(v.primaries()) == 0 {
		return errors.New("cannot repair slots, because no primary is reachable. For details, run:" + v.command("check"))
	}
	for _, n := range v.nodes {
		if n.conn != nil || n.replica() || n.Slots.Empty() {
			continue
		}
		if v.successor(n) != nil || !s.o.unreachableToo {
			return fmt.Errorf("%w\n%s", n.err, v.recoveryAdvice(n))
		}
	}
	return nil
}

// repair carries out what was decided. First every slot gets its one owner, as nodes move no keys while the cluster is down.
func (m *mover) repair(repairs []*repair) error {
	changed := false
	for _, r := range repairs {
		if r.claims || len(r.losers) > 0 {
			changed = true
			if err := r.appoint(); err != nil {
				return err
			}
		}
	}
	if changed {
		if err := m.s.await(settleLimit, func() error { return m.v.each(m.v.primaries(), (*node).up) }); err != nil {
			return err
		}
	}
	var errs []error
	for _, r := range repairs {
		for slot := range r.slots.All() {
			if err := m.s.ctx.Err(); err != nil {
				return errors.Join(append(errs, errors.New("interrupted; run fix again to complete the repair"))...)
			}
			errs = append(errs, m.unite(r, slot))
		}
	}
	return errors.Join(errs...)
}

// appoint makes one node the owner. Who loses a slot becomes an importer of it at the same moment: importers keep their keys, whatever they hear.
func (r *repair) appoint() error {
	if len(r.losers) > 0 && (r.owner.synchronous || slices.ContainsFunc(r.losers, func(n *node) bool { return n.synchronous })) {
		return fmt.Errorf("the keys of slots %s must be migrated one by one, which synchronous replication does not allow. "+
			"Set cluster-durability async on all nodes, run fix again, and then restore the setting", &r.slots)
	}
	for _, loser := range r.losers {
		for slot := range r.slots.All() {
			word := strconv.Itoa(int(slot))
			err := loser.conn.RetryLost(func() error {
				return loser.transaction([]string{"CLUSTER", "DELSLOTS", word}, []string{"CLUSTER", "SETSLOT", word, "NODE", r.owner.ID},
					[]string{"CLUSTER", "SETSLOT", word, "IMPORTING", r.owner.ID})
			})
			if err != nil {
				return err
			}
		}
	}
	// All others believe who has the greatest epoch. The owner itself needs it first: it would give the slots back to a node that is gone.
	if _, err := r.owner.conn.Do("CLUSTER", "BUMPEPOCH"); err != nil || !r.claims {
		return err
	}
	return r.owner.conn.RetryLost(func() error { return r.owner.claim(&r.slots) })
}

// claim makes a node the owner of slots. It may believe that a node has them which is gone: then they are busy until it deletes them, and would
// be again a moment later without the transaction.
func (n *node) claim(set *slots.Set) error {
	if err := n.refresh(); err != nil {
		return err
	}
	var busy slots.Set
	for _, l := range n.peers {
		for slot := range l.Slots.All() {
			if set.Has(slot) {
				busy.Add(slot)
			}
		}
	}
	commands := [][]string{append([]string{"CLUSTER", "ADDSLOTS"}, slotWords(set)...)}
	if !busy.Empty() {
		commands = append([][]string{append([]string{"CLUSTER", "DELSLOTS"}, slotWords(&busy)...)}, commands...)
	}
	return n.transaction(commands...)
}

// transaction runs commands between MULTI and EXEC; an error of any of them is an error.
func (n *node) transaction(commands ...[]string) error {
	replies, err := n.conn.All(slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})...)
	if err != nil {
		return err
	}
	for _, v := range replies[len(replies)-1].Elems {
		if v.IsError() {
			return n.conn.Refused(v.Str)
		}
	}
	return nil
}

// unite brings all keys of a slot to its owner and closes it everywhere.
func (m *mover) unite(r *repair, slot slots.Slot) error {
	one := []slots.Slot{slot}
	if r.source != nil {
		if err := m.group(r.source, r.owner, one); err != nil {
			return err
		}
	}
	if len(r.gather) > 0 || slices.Contains(r.marked, r.owner) {
		if _, err := r.owner.conn.All(setSlots(one, "STABLE")...); err != nil {
			return err
		}
	}
	for _, n := range r.gather {
		// Only an importer works with keys of a slot that is not its own.
		// One that kept keys of other databases has this state already, and refuses NODE.
		if _, err := n.conn.All(setSlots(one, "NODE", r.owner.ID)...); err != nil && !strings.Contains(client.ErrorReply(err), "still hold keys") {
			return err
		}
		if _, err := n.conn.All(setSlots(one, "IMPORTING", r.owner.ID)...); err != nil {
			return err
		}
		if err := m.keys(n, r.owner, slot); err != nil {
			return fmt.Errorf("slot %d from %s to %s: %w", slot, n.addr, r.owner.addr, err)
		}
	}
	for _, n := range slices.Concat(r.gather, r.losers, r.marked) {
		if n == r.owner {
			continue
		}
		if _, err := n.conn.All(setSlots(one, "STABLE")...); err != nil {
			return err
		}
	}
	return nil
}

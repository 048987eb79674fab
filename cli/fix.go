package cli

import (
	"fmt"

	"clusternode/internal/admin/fix"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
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
	Problems []topology.Problem `json:"problems"` // that remain
	Advice   string             `json:"advice,omitempty"`
}

func runFix(s *session) (any, error) {
	v, err := s.Look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.Close()
	plan, err := fix.NewPlan(&s.Access, v, fix.Options{
		WithUnreachablePrimaries: s.o.unreachableToo, Migration: s.reshardOptions(),
	})
	if err != nil {
		return nil, err
	}
	repairs := plan.Repairs
	result := fixResult{Repairs: []repairReport{}, Problems: v.Problems()}
	for _, r := range repairs {
		result.Repairs = append(result.Repairs, repairReport{r.Slots.String(), r.Owner.Addr, r.Keys, r.String()})
		s.out.sayf("%s", r)
	}
	if result.Advice = plan.RestoreAdvice(); result.Advice != "" {
		s.out.sayf("%s", result.Advice)
	}
	if s.o.dryRun {
		if len(repairs) > 0 {
			return result, fmt.Errorf("%s needed: run fix without --dry-run to apply the changes",
				errtext.Count(len(repairs), "repair"))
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
	remaining, err := plan.Apply()
	if err != nil {
		return result, err
	}
	result.Problems = append([]topology.Problem{}, remaining...)
	return result, s.printProblems(result.Problems)
}

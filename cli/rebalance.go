package cli

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/migration"
)

var rebalanceSubcommand = subcommand{
	name: "rebalance", args: "HOST:PORT", least: 1, most: 2,
	summary: "Balance slots, keys, memory or load among primaries",
	description: `Migrates slots until each primary has a share that matches its weight. The
default weight is 1, and a weight of 0 drains a primary. Primaries without
slots take part only with --use-empty-primaries. Nothing is migrated if all
primaries are within the threshold.

--by balances keys, memory or load (CPU time) instead of the number of slots.
Memory and load come from CLUSTER SLOT-STATS, which may need
cluster-slot-stats-enabled yes.`,
	example: "clusternode cluster rebalance 7000 --use-empty-primaries\n" +
		"clusternode cluster rebalance 7000 --weight 10.0.0.1:7000=2 --dry-run\n" +
		"clusternode cluster rebalance 7000 --by load",
	options: []string{"by", "weight", "use-empty-primaries", "threshold", "dry-run", "timeout", "key-by-key", "pipeline", "replace"},
	run:     runRebalance,
}

func runRebalance(s *session) (any, error) {
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := v.CheckManual("To change what it balances, run:", "--balance", "METRIC"); err != nil && !s.o.dryRun {
		return nil, err
	}
	if err := v.CheckRegionsSteady(); err != nil {
		return nil, err
	}
	nodes := v.SlotHolders()
	weights, err := s.weights(v, nodes)
	if err != nil {
		return nil, err
	}
	costs, err := s.costs(v, nodes)
	if err != nil {
		return nil, err
	}
	moves := migration.Rebalance(topology.SlotsOf(nodes), costs, weights, s.o.threshold)
	if len(moves) == 0 {
		s.out.okf("All primaries are within %g%% of their share of %s. No rebalancing is needed.", s.o.threshold, s.o.by)
		if !s.o.useEmpty && slices.ContainsFunc(nodes, func(n *topology.Node) bool { return n.Slots.Empty() }) {
			s.out.sayf("Primaries without slots were ignored. Add --use-empty-primaries to include them.")
		}
		return reshard.Result{Moves: []reshard.Move{}}, nil
	}
	planned, err := s.planMoves(nodes, moves)
	if err != nil || s.o.dryRun {
		return reshard.Result{Moves: planned}, err
	}
	return s.migrateSlots(v, planned)
}

// weights are those of the nodes, in their order.
func (s *session) weights(v *topology.View, nodes []*topology.Node) ([]float64, error) {
	out := make([]float64, len(nodes))
	for i := range out {
		out[i] = 1
	}
	for _, word := range s.o.weights {
		name, text, _ := strings.Cut(word, "=")
		w, err := strconv.ParseFloat(text, 64)
		if err != nil || !(w >= 0 && w <= 1e6) {
			return nil, topology.Usagef("--weight %s: expected NODE=WEIGHT with a weight from 0 to 1000000", word)
		}
		i, err := s.primaryCalled(v, nodes, name)
		if err != nil {
			return nil, err
		}
		out[i] = w
	}
	sum := 0.0
	for i, n := range nodes {
		if n.Slots.Empty() && !s.o.useEmpty {
			out[i] = 0
		}
		sum += out[i]
	}
	if sum == 0 {
		return nil, errors.New("at least one primary must have a weight above 0; primaries without slots count only with --use-empty-primaries")
	}
	return out, nil
}

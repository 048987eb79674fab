package cli

import (
	"errors"
	"strconv"
	"strings"

	"clusternode/migration"
)

var rebalanceVerb = verb{
	name: "rebalance", args: "HOST:PORT", least: 1, most: 2,
	summary: "give each primary its share of the slots, keys, memory or load",
	story: `Moves slots until each primary has as many as its weight says; all have the weight 1 if no other is
given, and with 0 a primary gives all away. Primaries without slots get none unless
--use-empty-primaries says so. Nothing moves while all are within the threshold.
With --by keys, memory or load slots move until these are shared out: bytes of the keys, or time
that commands have taken, as CLUSTER SLOT-STATS says (cluster-slot-stats-enabled yes).`,
	example: "clusternode cluster rebalance 7000 --use-empty-primaries\n" +
		"clusternode cluster rebalance 7000 --weight 10.0.0.1:7000=2 10.0.0.2:7000=0.5 --dry-run\n" +
		"clusternode cluster rebalance 7000 --by load",
	options: []string{"by", "weight", "use-empty-primaries", "threshold", "dry-run", "timeout", "key-by-key", "pipeline", "replace"},
	run:     runRebalance,
}

func runRebalance(s *session) (any, error) {
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.close()
	nodes := v.primaries()
	weights, err := s.weights(v, nodes)
	if err != nil {
		return nil, err
	}
	costs, err := s.costs(nodes)
	if err != nil {
		return nil, err
	}
	moves := migration.Rebalance(slotsOf(nodes), costs, weights, s.o.threshold)
	if len(moves) == 0 {
		s.out.okf("All primaries are within %g %% of their share of %s, nothing has to move.", s.o.threshold, s.o.by)
		return moveResult{Moves: []moveReport{}}, nil
	}
	result, keys, err := s.announce(nodes, moves)
	if err != nil || s.o.dryRun {
		return result, err
	}
	return &result, s.carryOut(v, nodes, moves, &result, keys)
}

// weights are those of the nodes, in their order.
func (s *session) weights(v *view, nodes []*node) ([]float64, error) {
	out := make([]float64, len(nodes))
	for i := range out {
		out[i] = 1
	}
	for _, word := range s.o.weights {
		name, text, _ := strings.Cut(word, "=")
		w, err := strconv.ParseFloat(text, 64)
		if err != nil || !(w >= 0 && w <= 1e6) {
			return nil, usagef("--weight %s: the weight is no number from 0 on; write NODE=WEIGHT", word)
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
		return nil, errors.New("no primary has a weight above 0: somebody has to own the slots")
	}
	return out, nil
}

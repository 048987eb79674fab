package autopilot

import (
	"slices"
	"time"

	"clusternode/migration"
	"clusternode/slots"
)

const (
	// maxMove bounds the slots of one migration.
	maxMove = 256
	// Balancing by memory or load acts on a shard that is this many percent off the mean, for unevenAfter.
	tolerance   = 20
	unevenAfter = 10 * time.Minute
)

// baseCost is added to every slot, so that a nearly empty or idle cluster is balanced by count. Memory is in bytes, and
// load in microseconds of CPU time per ten seconds.
var baseCost = [...]int{ByMemory: 4096, ByLoad: 50}

// move is a migration that is wanted.
type move struct {
	from, to *shard
	slots    slots.Set
	reason   string
	anySlots bool // only their number matters
}

// balance drains surplus shards, fills the fresh ones, and evens out the rest.
func (l *layout) balance(fresh []*shard) Step {
	all := slices.Concat(l.shards, fresh)
	var m move
	switch {
	case slices.ContainsFunc(all, func(h *shard) bool { return h.draining }):
		m = byCount(all, "The cluster has more shards than it needs.")
		if l.Costs != nil {
			_, m.to, _, _, _ = l.extremes(filter(all, func(h *shard) bool { return !h.draining }))
		}
	case l.Goal.Balance == BySlots:
		m = byCount(all, "The shards have different numbers of slots.")
	case len(fresh) > 0:
		m = byCount(all, "The shard is new.")
		m.to = fresh[0]
	case l.Costs == nil && len(all) > 1:
		return l.wait("all primaries to report the memory or load of their slots")
	case l.Costs != nil:
		m = l.byCost(l.shards)
	}
	if m.slots.Empty() {
		return Step{}
	}
	if why := l.moveObstacle(&m); why != "" {
		return l.wait(why)
	}
	return Step{Kind: Migrate, Node: m.from.primary.ID, Target: m.to.primary.ID, Slots: m.slots, Reason: m.reason}
}

// byCount returns the first move towards equal numbers of slots.
func byCount(all []*shard, reason string) move {
	owned, weights := make([]slots.Set, len(all)), make([]float64, len(all))
	least, most := slots.Count, 0
	for i, h := range all {
		owned[i], weights[i] = h.primary.Slots, 1
		least, most = min(least, owned[i].Len()), max(most, owned[i].Len())
		if h.draining {
			weights[i], least, most = 0, 0, slots.Count
		}
	}
	if most-least <= 1 {
		return move{}
	}
	moves := migration.Rebalance(owned, migration.EvenCosts(), weights, 0)
	if len(moves) == 0 {
		return move{}
	}
	m := moves[max(slices.IndexFunc(moves, func(m migration.Move) bool { return all[m.From].draining }), 0)]
	return move{all[m.From], all[m.To], firstSlots(&m.Slots, maxMove), reason, true}
}

func (s *State) cost(slot slots.Slot) int { return s.Costs[slot] + baseCost[s.Goal.Balance] }

func (s *State) costOf(h *shard) (sum int) {
	for slot := range h.primary.Slots.All() {
		sum += s.cost(slot)
	}
	return sum
}

// extremes returns the shards with the highest and the lowest cost, how far each is from the mean, and the mean.
func (l *layout) extremes(shards []*shard) (heavy, light *shard, above, below, mean int) {
	most, least, total := 0, 0, 0
	for _, h := range shards {
		sum := l.costOf(h)
		if total += sum; heavy == nil || sum > most {
			heavy, most = h, sum
		}
		if light == nil || sum < least {
			light, least = h, sum
		}
	}
	mean = total / max(len(shards), 1)
	return heavy, light, most - mean, mean - least, mean
}

// Uneven reports whether a shard's memory or load is more than 20% off the mean. Costs must not be nil.
func Uneven(s *State) bool {
	l := newLayout(s)
	_, _, above, below, mean := l.extremes(l.shards)
	return max(above, below) > mean/100*tolerance
}

// byCost moves a large slot, or else slots from the heaviest shard to the lightest. With those, neither passes the mean,
// so no move undoes another.
func (l *layout) byCost(shards []*shard) move {
	heavy, light, above, below, mean := l.extremes(shards)
	m := move{from: heavy, to: light, reason: "The shards have differed in memory or load by more than 20% for ten minutes."}
	switch {
	case l.Filling && below > mean/100*(tolerance/4):
		m.reason = "The shard is new."
	case l.UnevenFor < unevenAfter || max(above, below) <= mean/100*tolerance:
		return move{}
	}
	if from, to, slot := l.largeMove(shards, mean); from != nil {
		m.from, m.to = from, to
		m.slots.Add(slot)
		return m
	}
	room, count := min(above, below), 0
	for s := range heavy.primary.Slots.Without(&l.Moved) {
		if cost := l.cost(s); cost <= room && count < maxMove && !l.isLarge(s, mean) {
			m.slots.Add(s)
			room, count = room-cost, count+1
		}
	}
	if count == 0 && l.Filling { // the heaviest shard has only slots that are too large or too recent
		return l.byCost(filter(shards, func(h *shard) bool { return h != heavy }))
	}
	return m
}

// moveObstacle is what a move waits for, or "". It shortens a move that would not fit into its target.
func (l *layout) moveObstacle(m *move) string {
	for i := range l.Nodes {
		switch n := &l.Nodes[i]; {
		case n.FailedFor > 0 && n.Slots.Empty() && l.retiring(n): // it may be forgotten only after its shard is drained
		case l.keptForStandby(n):
		case n.Needed:
			return l.neededAdvice(n)
		case !n.Reachable && !l.atHome(n): // standbyObstacle decides
		case n.FailedFor > 0 && n.Slots.Empty() && !n.Migrating && l.replacedInShard(n):
		case !n.Reachable:
			return "node " + label(n) + " to return or be replaced, as no slot moves while a node is unreachable" + l.removalAdvice(n)
		case n.Migrating:
			return "the slot migration of " + label(n) + " to end"
		}
	}
	from, to := m.from.primary, m.to.primary
	if m.to.unprotected() {
		return "replica " + label(m.to.replicas[0]) + " to synchronize"
	}
	if why := l.standbyObstacle(from, to); why != "" {
		return why
	}
	if from.Synchronous && !to.Synchronous {
		return "cluster-durability sync to take effect on " + label(to)
	}
	return l.fitMemory(m)
}

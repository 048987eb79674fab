package fanout

import (
	"math/rand/v2"
	"slices"

	"clusternode/cluster"
	"clusternode/internal/region"
	"clusternode/slots"
)

// shard is one node's part in a round.
type shard struct {
	primary string
	reader  string // runs the handlers: the primary or one of its replicas
	slots   *slots.Set

	// Only a surveyed round has these.
	split    *slots.Set // the slots of which another shard has keys too
	open     bool       // some slots are importing or migrating
	position position
}

const errUnassigned = temporary("CLUSTERDOWN The command needs a slot that no node serves")

// planByTable gives each slot to its owner. It also returns the shards if a slot has none.
func planByTable(t *slots.Table, needed slots.Range) (shards []shard, err error) {
	sets, assigned := map[slots.NodeIndex]*slots.Set{}, 0
	for owned, owner := range t.Owned() {
		part := slots.Range{First: max(owned.First, needed.First), Last: min(owned.Last, needed.Last)}
		if part.First > part.Last {
			continue
		}
		if sets[owner] == nil {
			sets[owner] = new(slots.Set)
			id := t.Node(owner).ID
			shards = append(shards, shard{primary: id, reader: id, slots: sets[owner]})
		}
		sets[owner].AddRange(part)
		assigned += part.Len()
	}
	if assigned < needed.Len() {
		return shards, errUnassigned
	}
	return shards, nil
}

// planByReports gives each slot to the primary that has all its keys, or to both sides of its migration.
func planByReports(reports []*report, needed *slots.Set) ([]shard, error) {
	shards := make([]shard, len(reports))
	missing := *needed
	for i, r := range reports {
		if slot, found := firstOutside(r.whole, &missing); found {
			return nil, slotUnsettled(slot, "two nodes claim")
		}
		missing.Subtract(r.whole)
		shards[i] = shard{primary: r.node, reader: r.node, slots: new(*r.whole), split: new(slots.Set), position: r.position}
	}
	for source, r := range reports {
		for _, d := range r.departures {
			target := slices.IndexFunc(reports, func(r *report) bool { return r.node == d.target })
			switch {
			case !missing.Has(d.slot) && !d.hasKeys: // the source has not heard yet that the migration is over
				continue
			case !missing.Has(d.slot):
				return nil, slotUnsettled(d.slot, "two nodes claim")
			case target < 0 || !reports[target].importing.Has(d.slot):
				return nil, slotUnsettled(d.slot, "is migrating to a node that does not import it. "+fixAdvice)
			}
			missing.Remove(d.slot)
			shards[target].addOpen(d)
			if d.hasKeys {
				shards[source].addOpen(d)
			}
		}
	}
	if slot, found := firstOutside(&missing, new(slots.Set)); found {
		return nil, slotUnsettled(slot, "no node serves at the moment")
	}
	return slices.DeleteFunc(shards, func(s shard) bool { return s.slots.Empty() }), nil
}

const fixAdvice = "If no migration is running, use 'clusternode cluster fix'"

func (s *shard) addOpen(d departure) {
	s.open = true
	s.slots.Add(d.slot)
	if d.hasKeys {
		s.split.Add(d.slot)
	}
}

// chooseReplicas lets a working replica read for each shard that has one. It prefers this node, and leaves out the
// standbys of other regions.
func chooseReplicas(v *cluster.View, shards []shard) {
	replicas := map[string][]string{}
	for i, id := range v.MemberIDs() {
		index := slots.NodeIndex(i + 1)
		usable := !v.Failed(id) && !v.Regions().Distant(id)
		if primary := v.Table.Node(index).Primary; primary != index && primary != slots.NoNode && usable {
			primaryID := v.Table.Node(primary).ID
			replicas[primaryID] = append(replicas[primaryID], id)
		}
	}
	for i := range shards {
		s := &shards[i]
		switch candidates := preferRegion(v.Regions(), replicas[s.primary]); {
		case s.open || len(candidates) == 0:
		case slices.Contains(candidates, v.MyID()):
			s.reader = v.MyID()
		default:
			s.reader = candidates[rand.IntN(len(candidates))]
		}
	}
}

// preferRegion returns the nodes that are in this node's region, or all if there is none.
func preferRegion(regions *region.Status, ids []string) []string {
	near := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return regions.Member(id).Region != regions.Self.Region })
	if len(near) == 0 || !regions.On() {
		return ids
	}
	return near
}

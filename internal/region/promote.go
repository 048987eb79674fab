package region

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
	"clusternode/slots"
)

// Copy is a node's answer to the coordinator of a promotion.
type Copy struct {
	Node string
	// Slots are those that the node's own table gives to its shard, and Epoch is the configEpoch of their owner.
	Slots slots.Set
	Epoch uint64
	// Former are slots without an owner in that table, of which the node may have the keys.
	Former slots.Set

	Defect successor.Defect
	Data   recency.Copy
	// Serving means that the node is the primary of the shard, and has not restarted with data that may be older.
	Serving bool
	// Lag is the time since the node last had every write of its primary, or UnknownLag.
	Lag time.Duration
}

// Holding is the part of the coordinator's slot table that one node owns. Slots without an owner count as dropped by "".
type Holding struct {
	Owner   string
	Claimed slots.Set
	// Dropped are the slots that the owner no longer claims. The record of their new owner has not arrived.
	Dropped slots.Set
}

// Plan says which node serves each slot after a promotion.
type Plan struct {
	Shards []ShardPlan // by their first slot
}

// ShardPlan is the part of a Plan for one shard.
type ShardPlan struct {
	Slots   slots.Set
	Primary string // the ID of its last primary
	// Node is the ID of the node that takes the slots. It is "" if the region has no node of the shard, and no other
	// node could take them empty.
	Node string
	// Lag bounds the age of the writes that the node lacks. It is UnknownLag if the node has restarted since.
	Lag time.Duration
	// Problem says why the slots have no complete copy, or is "".
	Problem string
}

// PlanPromotion chooses the best copy for each slot among those of one region.
func (s *State) PlanPromotion(name string, table []Holding, copies []Copy) Plan {
	byShard := map[string]*ShardPlan{}
	give := func(shard, primary string, set *slots.Set) {
		if byShard[shard] == nil {
			byShard[shard] = &ShardPlan{Primary: primary, Lag: UnknownLag}
		}
		byShard[shard].Slots.Union(set)
	}
	for i := range table {
		if h := &table[i]; !h.Claimed.Empty() {
			give(s.node(h.Owner).Shard, h.Owner, &h.Claimed)
		}
	}
	// The coordinator may have missed a migration. A shard has deleted no keys of a slot that its standbys still list.
	latestFirst := slices.SortedStableFunc(slices.Values(copies), func(a, b Copy) int {
		return cmp.Or(cmp.Compare(b.Epoch, a.Epoch), int(recency.CompareOrByOffset(b.Data, a.Data)))
	})
	giveListed := func(left *slots.Set, c *Copy, list *slots.Set) {
		listed, n := *left, s.node(c.Node)
		left.Subtract(list)
		listed.Subtract(left)
		if !listed.Empty() {
			give(n.Shard, cmp.Or(n.Primary, n.ID), &listed)
		}
	}
	for i := range table {
		left := table[i].Dropped
		for j := 0; j < len(latestFirst) && !left.Empty(); j++ {
			giveListed(&left, &latestFirst[j], &latestFirst[j].Slots)
		}
		for _, lostAll := range [...]bool{true, false} { // a shard that still has slots may have given these away
			for j := 0; j < len(latestFirst) && !left.Empty() && table[i].Owner == ""; j++ {
				if c := &latestFirst[j]; c.Slots.Empty() == lostAll {
					giveListed(&left, c, &c.Former)
				}
			}
		}
		switch owner := s.node(table[i].Owner); {
		case left.Empty():
		case owner == nil:
			give("", "", &left)
		default:
			give(owner.Shard, owner.ID, &left)
		}
	}
	var plan Plan
	for shard, part := range byShard {
		s.chooseCopy(part, name, shard, copies)
		plan.Shards = append(plan.Shards, *part)
	}
	slices.SortFunc(plan.Shards, func(a, b ShardPlan) int { return cmp.Compare(firstSlot(&a.Slots), firstSlot(&b.Slots)) })
	plan.adoptOrphans()
	return plan
}

func firstSlot(set *slots.Set) slots.Slot {
	for s := range set.All() {
		return s
	}
	return 0
}

func (s *State) chooseCopy(part *ShardPlan, name, shard string, copies []Copy) {
	choice := successor.Shard{Occasion: successor.Takeover}
	lags, former := map[string]time.Duration{}, map[string]bool{}
	for _, c := range copies {
		if s.node(c.Node).Shard != shard {
			continue
		}
		unlisted := part.Slots
		unlisted.Subtract(&c.Slots)
		lags[c.Node], former[c.Node] = c.Lag, !unlisted.Empty()
		unlisted.Subtract(&c.Former)
		if !unlisted.Empty() { // it does not know of their import, so it has not checked that it has the keys
			c.Defect = max(c.Defect, successor.Incomplete)
		}
		n := *s.node(c.Node)
		if c.Serving && n.Impairment != successor.CannotSave { // a takeover would lose the writes that it is taking
			n.Impairment, n.Mismatch = successor.Fit, false
		}
		choice.Copies = append(choice.Copies, successor.Copy{
			ID: c.Node, Data: c.Data, Complete: c.Serving, Defect: c.Defect,
			Impairment: n.Impairment, Mismatch: n.Mismatch,
		})
	}
	if shard == "" {
		part.Problem = "no node owns them, or has their keys"
		return
	}
	d := choice.Choose()
	id := d.Successor()
	switch {
	case id == "":
		part.Problem = fmt.Sprintf("no node of the shard responds in region '%s'", name)
	case d.Wait.Impairment == successor.CannotSave: // it could not announce its slots
		part.Problem = "node " + s.Describe(id) + " has the newest data, but " + d.Wait.Impairment.String()
		id = d.Wait.On
	case d.Wait.Defect != successor.Sound:
		part.Problem = "node " + s.Describe(id) + " " + d.Wait.Defect.String()
	case former[id]: // they may have moved on since
		part.Problem = "node " + s.Describe(id) +
			" last had their keys, but no node owns them now, as after CLUSTER FORGET of a primary"
	}
	if id != "" {
		part.Node, part.Lag = id, lags[id]
	}
}

// adoptOrphans gives the slots of shards without a node to the node with the fewest slots. They will be empty.
func (p *Plan) adoptOrphans() {
	for i := range p.Shards {
		if p.Shards[i].Node != "" {
			continue
		}
		p.Shards[i].Problem += ", so another shard would serve them empty"
		fewest := slots.Count + 1
		for _, order := range p.Orders() {
			if count := order.Slots.Len(); count < fewest {
				fewest = count
				p.Shards[i].Node = order.Node
			}
		}
	}
}

// After returns a copy of the plan whose lags count from a later moment.
func (p *Plan) After(elapsed time.Duration) Plan {
	later := Plan{slices.Clone(p.Shards)}
	for i := range later.Shards {
		if part := &later.Shards[i]; part.Lag != UnknownLag {
			part.Lag += elapsed
		}
	}
	return later
}

// Order tells a node which slots to serve.
type Order struct {
	Node  string
	Slots slots.Set
}

// Orders returns one order per node of the plan.
func (p *Plan) Orders() (orders []Order) {
	place := map[string]int{}
	for i := range p.Shards {
		part := &p.Shards[i]
		if part.Node == "" {
			continue
		}
		if _, known := place[part.Node]; !known {
			place[part.Node] = len(orders)
			orders = append(orders, Order{Node: part.Node})
		}
		orders[place[part.Node]].Slots.Union(&part.Slots)
	}
	return orders
}

// Check returns an error if a slot has no complete copy. With force, it does so only if no node could take the slot.
func (p *Plan) Check(force bool) error {
	for i := range p.Shards {
		switch part := &p.Shards[i]; {
		case part.Node == "":
			return Error("ERR The region has no node of any shard that responds. Start its standbys")
		case part.Problem != "" && !force:
			return Error(fmt.Sprintf("ERR The region has no complete copy of slots %.200s: %s. Start the other standbys of the shard, "+
				"or accept the loss of its keys with FORCE", part.Slots.String(), part.Problem))
		}
	}
	return nil
}

// CheckPromotion returns an error if the node with this ID cannot promote a region, whatever the voters do.
func (s *State) CheckPromotion(name, coordinator string) error {
	if err := s.CheckName(name); err != nil {
		return err
	}
	switch {
	case !s.On():
		return ErrOff
	case s.node(coordinator).Name != name:
		return Error("ERR This node is not in region '" + name + "'. Send the command to a node of that region")
	case name == s.Active && !s.Switching() && !s.Promoting():
		return ErrActive
	}
	return nil
}

const (
	// ErrActive is the error for a promotion of the active region.
	ErrActive = Error("ERR This region is already the active one. If it has lost a majority of its voters, use CLUSTER VOTERS FORCE")
	// ErrVotersAnswer is the error for a promotion while the active region is running.
	ErrVotersAnswer = Error("ERR A majority of the voters responds, so the active region is not lost. " +
		"Use 'clusternode cluster region HOST:PORT switch NAME', which loses no write")
)

// AfterPromotion returns the document in which a region is promoted.
func (d *Document) AfterPromotion(name string, random uint32) Document {
	detached := slices.DeleteFunc(slices.Clone(d.Detached), func(o string) bool { return o == name })
	return Document{Active: name, Promotion: d.Promotion.Next(random), Promoted: name, Detached: detached}
}

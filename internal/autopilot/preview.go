package autopilot

import (
	"slices"

	"clusternode/slots"
)

// maxPreview bounds a preview. Each slot moves at most once for a goal, and each node takes a few steps.
const maxPreview = 4 * slots.Count

// Preview returns all steps towards the goal if each one succeeds, and what the autopilot would then wait for.
func Preview(from *State) (steps []Step, waitsFor string) {
	s := *from
	s.Nodes = slices.Clone(from.Nodes)
	for i := range s.Nodes { // votes move, and migrations end, by themselves
		n := &s.Nodes[i]
		n.Voter, n.Empty, n.Migrating = n.Voter && !s.retiring(n), n.Empty || n.Migrating && n.Slots.Empty(), false
		n.UsagePending, n.SizesPending = false, false
	}
	s.Filling = s.Filling || s.Formed && len(newLayout(&s).shards) < s.Goal.Shards
	for range maxPreview {
		plan := Next(&s)
		if plan.Step.Kind == None {
			return steps, plan.WaitsFor
		}
		steps = append(steps, plan.Step)
		s.apply(&plan.Step)
	}
	return steps, "the steps that this preview leaves out"
}

func (s *State) node(id string) *Node {
	if at := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.ID == id }); at >= 0 {
		return &s.Nodes[at]
	}
	return nil
}

// apply changes the state as a step would.
func (s *State) apply(step *Step) {
	n, target := s.node(step.Node), s.node(step.Target)
	switch step.Kind {
	case Replicate:
		n.Primary, n.Shard, n.Empty, n.Synced, n.Synchronous = target.ID, target.Shard, false, target.Reachable, target.Synchronous
		n.Region.Synced, n.Region.Data = n.Synced, s.Regions.Promotion
	case Release:
		n.Primary, n.Shard, n.Empty, n.Synced, n.UsedMemory = "", n.Shard+"/"+n.ID, true, false, 0
		n.Region.Synced = false
	case Failover, Revive:
		for i := range s.Nodes {
			if o := &s.Nodes[i]; o.Reachable && (o.Primary == target.ID || o == target) {
				o.Primary, o.Synced, o.Region.Synced = n.ID, true, true
			}
		}
		n.Compresses, n.Saved = target.Compresses, target.Saved
		n.Primary, n.Synced, n.Slots, n.UsedMemory, target.Slots = "", false, target.Slots, target.UsedMemory, slots.Set{}
	case Assign:
		n.Slots.Union(&step.Slots)
		n.Empty = false
		s.Formed = newLayout(s).unassigned().Empty()
	case Migrate:
		var bytes int64
		for slot := range step.Slots.All() {
			bytes += s.bytes(n, slot)
		}
		saved := int64(float64(n.Saved) * float64(bytes) / float64(max(n.UsedMemory, 1)))
		n.UsedMemory, target.UsedMemory = n.UsedMemory-bytes, target.UsedMemory+bytes
		n.Saved -= saved
		if target.Compresses {
			target.Saved += saved
		} else {
			target.UsedMemory += saved
		}
		n.Slots.Subtract(&step.Slots)
		target.Slots.Union(&step.Slots)
		n.Empty, target.Empty = n.Slots.Empty(), false
		s.Moved.Union(&step.Slots)
	case Forget:
		s.Nodes = slices.DeleteFunc(s.Nodes, func(o Node) bool { return o.ID == step.Node })
	}
}

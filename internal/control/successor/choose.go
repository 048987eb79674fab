package successor

import (
	"cmp"
	"slices"

	"clusternode/internal/datasafety/recency"
)

// order has the preferences of each occasion. The first one that tells two copies apart decides. The data always comes
// before fitness, so an unfit copy is passed over only for one that has the same acknowledged writes.
var order = [...][]preference{
	// A replica that has only loaded files may be unable to stand, so it loses a tie even if the other one is unfit.
	Election: {acknowledged, running, fit, verified, newer, indexed, spread},
	// A restart must lose nothing that a node still has, so even a defect only breaks ties.
	Restart:  {acknowledged, electable, fit, verified, firstHand, newer, primary, active, running, indexed, spread},
	Handover: {acknowledged, willing, fit, verified, indexed, newer, spread},
	Manual:   {sound, acknowledged, fit, willing, verified, indexed, spread},
	Takeover: {sound, acknowledged, fit, verified, firstHand, newer, active},
}

// Choose orders the copies that could serve the shard, and says what the shard has to wait for.
func (s Shard) Choose() Decision {
	list := s.assess()
	var wait Wait
	if s.Occasion == Restart {
		list, wait = s.afterRestart(list)
	} else {
		list = only(list, s.admits)
	}
	slices.SortStableFunc(list, func(a, b *candidate) int {
		for _, prefer := range order[s.Occasion] {
			if result := prefer(a, b); result != 0 {
				return result
			}
		}
		return 0
	})
	d := Decision{Wait: wait}
	for _, c := range list {
		d.Candidates = append(d.Candidates, c.ID)
	}
	if wait.Reason == None && len(list) > 0 {
		d.Wait = s.obstacle(list)
	}
	return d
}

// candidate is a copy, and what follows from comparing it with the others.
type candidate struct {
	*Copy
	hasAll        bool // it provably has every acknowledged write
	byOneProof    bool // only a single conclusive proof shows that
	needsOperator bool // it cannot be elected
}

// assess finds the copies that have every acknowledged write: those with at least the data of a complete copy, of one
// with a conclusive proof, or of two proven ones. Any other single proof may come from a disk snapshot.
func (s Shard) assess() (list []*candidate) {
	for i := range s.Copies {
		c := &s.Copies[i]
		remote := s.Synchronous && c.Standby && (!c.Member || c.Former)
		list = append(list, &candidate{Copy: c, needsOperator: c.Defect != Sound || remote})
	}
	// An operator who replaces the primary's file gives up the writes that other files prove.
	restored := slices.ContainsFunc(list, func(c *candidate) bool { return c.Primary && c.Data.Restored })
	proven := only(list, func(c *candidate) bool { return c.proves() && !c.Former && !restored })
	for _, c := range list {
		includes := func(o *candidate) bool { return o == c || c.covers(o) }
		// A proof also holds across replication IDs: what the later one lacks was never acknowledged.
		follows := func(o *candidate) bool {
			return includes(o) || slices.Contains(proven, c) && recency.Compare(c.Data, o.Data) == recency.Newer
		}
		complete := slices.ContainsFunc(list, func(o *candidate) bool { return o.Complete && includes(o) })
		proofs := only(proven, follows)
		c.hasAll = complete || len(proofs) >= 2
		if !c.hasAll && slices.ContainsFunc(proofs, (*candidate).isConclusive) {
			c.hasAll, c.byOneProof = true, true
		}
	}
	return list
}

func (c *candidate) proves() bool { return c.Proven && c.Presence == Reported && c.Defect == Sound }

func (c *candidate) isConclusive() bool { return c.Conclusive }

// absentMembers returns the members that may have the only copy of acknowledged writes, if no other copy is known to
// have them all. A former member matters only if the current version was never confirmed. In that case the proofs of
// other former members hold too, so a conclusive proof or any two that agree replace it.
func absentMembers(list []*candidate) []*candidate {
	proven := only(list, (*candidate).proves)
	agreed := slices.ContainsFunc(proven, func(c *candidate) bool {
		agrees := func(o *candidate) bool { return o != c && recency.Compare(o.Data, c.Data) != recency.Undecided }
		return c.Conclusive || slices.ContainsFunc(proven, agrees)
	})
	return only(list, func(c *candidate) bool { return c.Member && c.Presence != Reported && !(c.Former && agreed) })
}

// covers reports whether c has all data of another copy. A later replication ID may have branched off before its end.
func (c *candidate) covers(o *candidate) bool {
	known := c.Presence == Reported && c.Impairment != Loading && !c.Data.Empty && !c.Data.Edited && !o.Data.Empty
	// The primary's own IDs are an exception: each began with all acknowledged writes, and a complete copy lacks none.
	continues := c.Primary && o.Complete && o.Data.Seen != 0 && c.Data.Seen > o.Data.Seen
	return known && (c.Data.ID == o.Data.ID || continues) && c.Data.Offset >= o.Data.Offset
}

// admits reports whether a copy is a candidate, on any occasion but a Restart.
func (s Shard) admits(c *candidate) bool {
	inSync := c.Complete || !s.Synchronous // the voters refuse any other
	switch s.Occasion {
	case Election: // as in Redis, an asynchronous shard does not wait for a replica that cannot be elected
		return inSync && !c.Declines && !c.Standby && c.Impairment != CannotSave
	case Handover:
		return inSync && !c.Data.Empty && !c.Standby && c.Defect == Sound
	case Manual:
		return !c.Standby
	}
	return true
}

// afterRestart returns the candidates of a restarted primary, which may be among them.
func (s Shard) afterRestart(all []*candidate) ([]*candidate, Wait) {
	list := only(all, func(c *candidate) bool { return !s.isNeedless(c, all) })
	own := first(list, func(c *candidate) bool { return c.Primary })
	replicas := only(list, func(c *candidate) bool { return !c.Primary && c.Defect != Obsolete })
	// A member that has not restarted is asked even if it cannot describe its data.
	if complete := only(list, func(c *candidate) bool {
		return c.hasAll && (!c.needsOperator || c.Complete && c.Data.Empty)
	}); len(complete) > 0 {
		if wait := s.briefWait(complete, list); wait.Reason != None {
			return nil, wait
		}
		return complete, Wait{}
	}
	if absent := absentMembers(list); len(absent) > 0 {
		// One that is starting will report by itself, so nobody is advised to give it up.
		silent := only(absent, func(c *candidate) bool { return c.Presence == Silent })
		if len(silent) == 0 {
			return nil, Wait{Reason: StartingReplica, Node: absent[0].ID}
		}
		wait := Wait{Reason: AbsentMember, Node: silent[0].ID, Command: "CLUSTER ACCEPTLOSS", On: own.ID}
		for _, c := range silent {
			wait.Command += " " + c.ID
		}
		return nil, wait
	}
	ahead := s.ahead(own, replicas)
	if own.Defect == RolledBack {
		ahead = only(ahead, func(c *candidate) bool { return c.Defect != RolledBack && (c.Member || !s.Synchronous) })
		if len(ahead) == 0 {
			return nil, Wait{Reason: Rollback, Node: own.ID, Command: "CLUSTER ACCEPTROLLBACK", On: own.ID}
		}
		return ahead, Wait{}
	}
	wait := s.awaited(replicas)
	if len(ahead) > 0 {
		return ahead, wait
	}
	undecided := first(replicas, func(c *candidate) bool { return c.Lead == recency.Undecided })
	if undecided != nil && wait.Reason == None {
		wait = Wait{Reason: Undecided, Node: undecided.ID, Command: "CLUSTER FAILOVER TAKEOVER", On: undecided.ID}
	}
	// Nothing is at stake, so only a replica that is better off than the primary replaces it.
	equals := only(replicas, func(c *candidate) bool {
		same := c.Presence == Reported && c.Lead == recency.Same && !c.Data.Empty
		better := c.Impairment == Fit && own.Impairment != Fit
		return same && better && !c.needsOperator && !c.Declines && !c.Standby && !c.Mismatch
	})
	return append(equals, own), wait
}

// briefWait names a member that is about to report. It has no acknowledged write that the complete copies lack, but
// it may have later ones, and would then need a full resynchronization.
func (s Shard) briefWait(complete, list []*candidate) Wait {
	if slices.ContainsFunc(complete, func(c *candidate) bool { return c.Complete || !c.Conclusive && !c.byOneProof }) {
		return Wait{}
	}
	absent := only(list, func(c *candidate) bool { return c.Member && c.Presence != Reported })
	if c := first(absent, func(c *candidate) bool { return c.Presence == Starting }); c != nil {
		return Wait{Reason: StartingReplica, Node: c.ID}
	}
	if len(absent) > 0 && s.Patient {
		return Wait{Reason: SilentReplica, Node: absent[0].ID}
	}
	return Wait{}
}

// isNeedless reports whether a replica is loading files that cannot be newer than a copy which could be chosen.
func (s Shard) isNeedless(loader *candidate, list []*candidate) bool {
	return loader.Bounded && slices.ContainsFunc(list, func(c *candidate) bool {
		known := c.Presence == Reported && c.Impairment != Loading && !c.Data.Empty && !c.Data.Edited
		counts := c.Defect == Sound && (c.Member || c.Primary || !s.Synchronous)
		laterID := loader.Data.Seen != 0 && c.Data.Seen > loader.Data.Seen && c.Data.Offset >= loader.Data.Offset
		takesOver := c.Primary || c.Impairment == Fit
		return counts && takesOver && (c.covers(loader) || known && laterID)
	})
}

// ahead returns the replicas with newer data than the restarted primary. In a synchronous shard, a node outside the set
// may have a later replication ID without the committed writes of the one before. So it also needs the greatest offset.
func (s Shard) ahead(own *candidate, replicas []*candidate) []*candidate {
	ahead := only(replicas, func(c *candidate) bool { return c.Presence == Reported && c.Lead == recency.Newer })
	members := only(ahead, func(c *candidate) bool { return c.Member })
	return only(ahead, func(c *candidate) bool {
		doubts := func(m *candidate) bool { return c.Data.Seen == 0 || c.Data.Offset <= m.Data.Offset && !c.covers(m) }
		return c.Member || !s.Synchronous || c.Data.Offset > own.Data.Offset && !slices.ContainsFunc(members, doubts)
	})
}

// awaited names a replica that may still report newer data. A standby counts only if no replica of the active region
// has the latest data, because an election would not wait for it either.
func (s Shard) awaited(replicas []*candidate) Wait {
	hasLatest := slices.ContainsFunc(replicas, func(c *candidate) bool {
		return c.Presence == Reported && !c.Standby && !c.Declines && c.Data.Latest && !c.Data.Empty
	})
	unknown := only(replicas, func(c *candidate) bool {
		return (c.Presence != Reported || c.Data.Empty) && !(c.Standby && hasLatest)
	})
	if c := first(unknown, func(c *candidate) bool { return c.Presence == Starting }); c != nil {
		return Wait{Reason: StartingReplica, Node: c.ID}
	}
	if len(unknown) > 0 && s.Patient {
		return Wait{Reason: SilentReplica, Node: unknown[0].ID}
	}
	return Wait{}
}

// obstacle says what keeps the first candidate from taking over, and which command ends the wait.
func (s Shard) obstacle(list []*candidate) Wait {
	best := list[0]
	wait := Wait{Node: best.ID, Defect: best.Defect, Impairment: best.Impairment}
	switch {
	case best.Primary:
		return Wait{}
	case best.needsOperator && best.Impairment != CannotSave:
		wait.Reason, wait.Command, wait.On = Unelectable, "CLUSTER FAILOVER TAKEOVER", best.ID
	case best.Impairment == NoProgress, best.Impairment == CannotSave:
		wait.Reason = Unfit
		able := func(c *candidate) bool {
			return c != best && !c.Primary && c.Impairment != CannotSave && c.Defect == Sound
		}
		if next := first(list, able); next != nil {
			wait.Command, wait.On = "CLUSTER FAILOVER TAKEOVER", next.ID
		} else if at := slices.IndexFunc(s.Copies, func(c Copy) bool { return c.Primary }); at >= 0 {
			wait.Command, wait.On = "CLUSTER ACCEPTLOSS "+best.ID, s.Copies[at].ID
		}
	case best.Impairment == Busy:
		wait.Reason, wait.Command, wait.On = Unfit, "SCRIPT KILL", best.ID
	default:
		return Wait{}
	}
	return wait
}

// preference returns a negative number if a should go before b, and 0 if it does not tell them apart.
type preference func(a, b *candidate) int

// acknowledged prefers the copy with more acknowledged writes. Those that have all of them differ only in writes that
// no client relies on.
func acknowledged(a, b *candidate) int {
	if a.hasAll || b.hasAll {
		return holds(a.hasAll, b.hasAll)
	}
	if a.Primary || b.Primary { // the replicas beside it have the same data
		return 0
	}
	return newer(a, b)
}

func newer(a, b *candidate) int     { return -int(recency.CompareOrByOffset(a.Data, b.Data)) }
func sound(a, b *candidate) int     { return cmp.Compare(a.Defect, b.Defect) }
func electable(a, b *candidate) int { return holds(!a.needsOperator, !b.needsOperator) }
func fit(a, b *candidate) int       { return cmp.Compare(a.Impairment, b.Impairment) }
func verified(a, b *candidate) int  { return holds(!a.Mismatch, !b.Mismatch) }
func willing(a, b *candidate) int   { return holds(!a.Declines, !b.Declines) }
func firstHand(a, b *candidate) int { return holds(a.Complete, b.Complete) }
func primary(a, b *candidate) int   { return holds(a.Primary, b.Primary) }
func active(a, b *candidate) int    { return holds(!a.Standby, !b.Standby) }
func running(a, b *candidate) int   { return holds(a.Data.Running, b.Data.Running) }
func indexed(a, b *candidate) int   { return cmp.Compare(a.Indexes, b.Indexes) }
func spread(a, b *candidate) int    { return cmp.Compare(a.Crowding, b.Crowding) }

// holds prefers the copy that has a property.
func holds(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func only(list []*candidate, keep func(*candidate) bool) []*candidate {
	return slices.DeleteFunc(slices.Clone(list), func(c *candidate) bool { return !keep(c) })
}

func first(list []*candidate, match func(*candidate) bool) *candidate {
	if at := slices.IndexFunc(list, match); at >= 0 {
		return list[at]
	}
	return nil
}

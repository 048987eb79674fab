package successor

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/recency"
	"clusternode/internal/indexstate"
)

type trait func(*Copy)

// at is a running node whose data ends at an offset. The restarted primary is called p.
func at(id string, offset int64, traits ...trait) Copy {
	c := Copy{ID: id, Primary: id == "p"}
	c.Data = recency.Copy{ID: 1, Seen: 1, Offset: offset, Empty: offset == 0, Running: true}
	for _, apply := range traits {
		apply(&c)
	}
	return c
}

func complete(c *Copy)   { c.Complete = true }
func intact(c *Copy)     { c.Complete, c.Member = true, true }
func member(c *Copy)     { c.Member = true }
func proven(c *Copy)     { c.Member, c.Proven = true, true }
func conclusive(c *Copy) { c.Member, c.Proven, c.Conclusive = true, true, true }
func former(c *Copy)     { c.Member, c.Former = true, true }
func files(c *Copy)      { c.Data.Running = false }
func latest(c *Copy)     { c.Data.Latest = true }
func edited(c *Copy)     { c.Data.Edited = true }
func mismatch(c *Copy)   { c.Mismatch = true }
func declines(c *Copy)   { c.Declines = true }
func standby(c *Copy)    { c.Standby = true }
func building(c *Copy)   { c.Indexes = indexstate.Restoring }
func crowded(c *Copy)    { c.Crowding = 1 }
func silent(c *Copy)     { c.Presence = Silent }
func starting(c *Copy)   { c.Presence = Starting }
func bounded(c *Copy)    { c.Presence, c.Bounded = Starting, true }
func laterID(c *Copy)    { c.Data.ID, c.Data.Seen = 2, 2 }
func otherID(c *Copy)    { c.Data.ID, c.Data.Seen = 9, 0 }

func is(i Impairment) trait { return func(c *Copy) { c.Impairment = i } }
func has(d Defect) trait    { return func(c *Copy) { c.Defect = d } }

func asynchronous(o Occasion, copies ...Copy) Shard {
	if p := slices.IndexFunc(copies, func(c Copy) bool { return c.Primary }); p >= 0 {
		for i := range copies {
			copies[i].Lead = recency.Compare(copies[i].Data, copies[p].Data)
		}
	}
	return Shard{Occasion: o, Copies: copies}
}

func synchronous(o Occasion, copies ...Copy) Shard {
	s := asynchronous(o, copies...)
	s.Synchronous = true
	return s
}

func patient(s Shard) Shard {
	s.Patient = true
	return s
}

func TestChoose(t *testing.T) {
	const takeover = "CLUSTER FAILOVER TAKEOVER on "
	for _, c := range []struct {
		name       string
		shard      Shard
		candidates string
		reason     Reason
		command    string
	}{
		{"newer data wins", asynchronous(Election, at("a", 5), at("b", 6)), "ba", None, ""},
		{"the order breaks a tie", asynchronous(Election, at("a", 5), at("b", 5)), "ab", None, ""},
		{"a busy replica loses a tie", asynchronous(Election, at("a", 5, is(Busy)), at("b", 5)), "ba", None, ""},
		{"and only a tie", asynchronous(Election, at("a", 5), at("b", 6, is(Busy))), "ba", Unfit, "SCRIPT KILL on b"},
		{"a mismatch loses a tie", asynchronous(Election, at("a", 5, mismatch), at("b", 5)), "ba", None, ""},
		{"and only a tie", asynchronous(Election, at("a", 5), at("b", 6, mismatch)), "ba", None, ""},
		{
			"members are equally new",
			synchronous(Election, at("a", 6, intact, mismatch), at("b", 5, intact)), "ba", None, "",
		},
		{"only members stand", synchronous(Election, at("a", 6), at("b", 5, intact)), "b", None, ""},
		{"files lose a tie", asynchronous(Election, at("a", 5, files), at("b", 5, mismatch)), "ba", None, ""},
		{
			"indexes, then zones",
			asynchronous(Election, at("a", 5, building), at("b", 5, crowded), at("c", 5)), "cba", None, "",
		},
		{
			"nobody waits for those that cannot stand",
			asynchronous(Election, at("a", 9, declines), at("b", 9, standby), at("c", 9, is(CannotSave)), at("d", 5)),
			"d", None, "",
		},

		{"the primary keeps a tie", asynchronous(Restart, at("p", 5), at("a", 5)), "p", None, ""},
		{
			"unless it is unfit",
			asynchronous(Restart, at("p", 5, is(CannotSave)), at("a", 5), at("b", 4)), "ap", None, "",
		},
		{
			"and no replica is better off",
			asynchronous(Restart, at("p", 5, is(Loading)), at("a", 5, is(Busy)), at("b", 5, declines),
				at("c", 5, mismatch)),
			"p", None, "",
		},
		{
			"a full disk loses a tie",
			asynchronous(Restart, at("p", 4), at("a", 5, is(CannotSave)), at("b", 5)), "ba", None, "",
		},
		{
			"so does a lack of progress",
			asynchronous(Restart, at("p", 4), at("a", 5, is(NoProgress)), at("b", 5)), "ba", None, "",
		},
		{
			"a script may never end",
			asynchronous(Restart, at("p", 4), at("a", 5, is(Busy)), at("b", 5, is(NoProgress))),
			"ba", Unfit, takeover + "a",
		},
		{
			"older data needs an operator",
			asynchronous(Restart, at("p", 4), at("a", 6, is(CannotSave)), at("b", 5)), "ab", Unfit, takeover + "b",
		},
		{
			"also the primary's",
			asynchronous(Restart, at("p", 4), at("a", 6, is(CannotSave))), "a", Unfit, "CLUSTER ACCEPTLOSS a on p",
		},
		{
			"a divergence loses a tie",
			asynchronous(Restart, at("p", 4), at("a", 5, has(Diverged)), at("b", 5)), "ba", None, "",
		},
		{
			"and only a tie",
			asynchronous(Restart, at("p", 4), at("a", 6, has(Diverged)), at("b", 5)), "ab", Unelectable, takeover + "a",
		},
		{"a standby loses a tie", asynchronous(Restart, at("p", 4), at("a", 5, standby), at("b", 5)), "ba", None, ""},
		{"obsolete data does not count", asynchronous(Restart, at("p", 4), at("a", 9, has(Obsolete))), "p", None, ""},
		{
			"a starting replica",
			asynchronous(Restart, at("p", 4), at("a", 0, starting), at("b", 5)), "b", StartingReplica, "",
		},
		{"unless it loads no more", asynchronous(Restart, at("p", 4), at("a", 5, bounded), at("b", 5)), "b", None, ""},
		{
			"than another copy has",
			asynchronous(Restart, at("p", 4), at("a", 6, bounded), at("b", 5)), "b", StartingReplica, "",
		},
		{"a loading member", synchronous(Restart, at("p", 6, laterID), at("a", 5, member, bounded)), "p", None, ""},
		{
			"with an unknown file",
			synchronous(Restart, at("p", 6), at("a", 5, member, bounded, otherID)),
			"", StartingReplica, "",
		},
		{
			"beside an unfit copy",
			asynchronous(Restart, at("p", 3), at("a", 5, is(CannotSave)), at("b", 5, bounded), at("c", 4)),
			"ac", StartingReplica, "",
		},
		{"a silent one", patient(asynchronous(Restart, at("p", 4), at("a", 0, silent))), "p", SilentReplica, ""},
		{"is given up", asynchronous(Restart, at("p", 4), at("a", 0, silent)), "p", None, ""},
		{
			"a needless standby",
			asynchronous(Restart, at("p", 4), at("a", 0, starting, standby), at("b", 5, latest)), "b", None, "",
		},
		{"unrelated files", asynchronous(Restart, at("p", 4), at("a", 9, otherID)), "p", Undecided, takeover + "a"},
		{"a rollback", asynchronous(Restart, at("p", 4, has(RolledBack)), at("a", 5)), "a", None, ""},
		{
			"of all nodes",
			asynchronous(Restart, at("p", 4, has(RolledBack)), at("a", 5, has(RolledBack))),
			"", Rollback, "CLUSTER ACCEPTROLLBACK on p",
		},

		{
			"an intact member",
			synchronous(Restart, at("p", 9), at("a", 0, member, silent), at("b", 5, intact)), "bp", None, "",
		},
		{
			"a stuck one",
			synchronous(Restart, at("p", 4), at("a", 6, intact, is(Busy)), at("b", 5, intact)), "ba", None, "",
		},
		{
			"vouches for the same data",
			synchronous(Restart, at("p", 5), at("a", 5, intact, is(CannotSave))), "pa", None, "",
		},
		{
			"not for less",
			synchronous(Restart, at("p", 4), at("a", 5, intact, is(Busy))), "a", Unfit, "SCRIPT KILL on a",
		},
		{
			"and for the primary's later ID",
			synchronous(Restart, at("p", 6, laterID), at("a", 5, intact, is(Busy))), "pa", None, "",
		},
		{
			"once it has caught up",
			synchronous(Restart, at("p", 4, laterID), at("a", 5, intact, is(Busy))), "a", Unfit, "SCRIPT KILL on a",
		},
		{
			"not for a replica's",
			synchronous(Restart, at("p", 3), at("a", 5, intact, is(Busy)), at("b", 9, laterID)),
			"a", Unfit, "SCRIPT KILL on a",
		},
		{
			"nor for an unknown ID",
			synchronous(Restart, at("p", 9, otherID), at("a", 5, intact, is(NoProgress))),
			"a", Unfit, "CLUSTER ACCEPTLOSS a on p",
		},
		{
			"nor for an edited file",
			synchronous(Restart, at("p", 9, edited), at("a", 5, intact, is(Busy))), "a", Unfit, "SCRIPT KILL on a",
		},
		{
			"a diverged one vouches too",
			synchronous(Restart, at("p", 5), at("a", 5, intact, has(Diverged)), at("b", 0, member, silent)),
			"p", None, "",
		},
		{
			"one without an offset",
			synchronous(Restart, at("p", 5), at("a", 0, intact, has(Missing))), "a", Unelectable, takeover + "a",
		},
		{
			"an absent member",
			synchronous(Restart, at("p", 5), at("a", 5, member), at("b", 0, member, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b on p",
		},
		{
			"one conclusive proof",
			synchronous(Restart, at("p", 5, conclusive), at("a", 0, member, silent)), "p", None, "",
		},
		{
			"of a replica",
			synchronous(Restart, at("p", 4), at("a", 5, conclusive), at("b", 0, member, silent)), "a", None, "",
		},
		{
			"a member that is about to report may have later writes",
			patient(synchronous(Restart, at("p", 5, conclusive), at("a", 0, member, silent))), "", SilentReplica, "",
		},
		{
			"and so may one that is loading",
			synchronous(Restart, at("p", 5, conclusive), at("a", 0, member, starting)), "", StartingReplica, "",
		},
		{"which are kept", synchronous(Restart, at("p", 5, conclusive), at("a", 6, member)), "ap", None, ""},
		{
			"a former member's conclusive proof does not replace a member",
			synchronous(Restart, at("p", 4), at("a", 5, conclusive, former), at("b", 0, member, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b on p",
		},
		{
			"two proofs",
			synchronous(Restart, at("p", 5, proven), at("a", 6, proven), at("b", 0, member, silent)), "a", None, "",
		},
		{
			"one of two proofs may be false, so the older copy does not replace an unfit one",
			synchronous(Restart, at("p", 5, proven), at("a", 6, proven, is(RefusesWrites)), at("b", 0, member, silent)),
			"a", None, "",
		},
		{
			"but a copy that has the data of two proofs does",
			synchronous(Restart, at("p", 5, proven), at("a", 6, proven, is(RefusesWrites)), at("b", 4, proven)),
			"pa", None, "",
		},
		{
			"two proofs with successive IDs",
			synchronous(Restart, at("p", 5, proven, laterID), at("a", 6, proven), at("b", 0, member, silent)),
			"p", None, "",
		},
		{
			"a former member's proof does not replace a member",
			synchronous(Restart, at("p", 5, proven), at("a", 5, proven, former), at("b", 0, member, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b on p",
		},
		{
			"but another former member",
			synchronous(Restart, at("p", 5, proven), at("a", 4, proven, former), at("b", 0, former, silent)),
			"p", None, "",
		},
		{
			"for which one proof is not enough either",
			synchronous(Restart, at("p", 5, proven), at("a", 4, former), at("b", 0, former, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b on p",
		},
		{
			"former members may lack acknowledged writes",
			synchronous(Restart, at("p", 9, laterID), at("a", 5, proven, former), at("b", 5, proven, former)),
			"p", None, "",
		},
		{
			"one command gives up all silent members",
			synchronous(Restart, at("p", 5), at("a", 0, member, starting), at("b", 0, member, silent),
				at("c", 0, member, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b c on p",
		},
		{
			"one proof",
			synchronous(Restart, at("p", 5, proven), at("a", 5, member), at("b", 0, member, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b on p",
		},
		{
			"proofs that disagree",
			synchronous(Restart, at("p", 5, proven), at("a", 5, proven, otherID), at("b", 0, member, silent)),
			"", AbsentMember, "CLUSTER ACCEPTLOSS b on p",
		},
		{
			"all have restarted",
			synchronous(Restart, at("p", 4), at("a", 5, member), at("b", 6, member)), "ba", None, "",
		},
		{"a non-member has more", synchronous(Restart, at("p", 4), at("a", 5, member), at("b", 6)), "ba", None, ""},
		{
			"or only a later ID",
			synchronous(Restart, at("p", 4), at("a", 6, member), at("b", 5, laterID)), "a", None, "",
		},
		{"a standby has more", synchronous(Restart, at("p", 4), at("a", 5, standby)), "a", Unelectable, takeover + "a"},
		{
			"a standby that has left the set has more",
			synchronous(Restart, at("p", 4), at("a", 5, standby, former)), "a", Unelectable, takeover + "a",
		},

		{
			"a small lag costs nothing",
			asynchronous(Handover, at("a", 6, complete, building), at("b", 5, complete)), "ba", None, "",
		},
		{
			"a large one would",
			asynchronous(Handover, at("a", 6, complete, is(RefusesWrites)), at("b", 5)), "ab", None, "",
		},
		{
			"a disk error",
			synchronous(Handover, at("a", 6, intact, is(RefusesWrites)), at("b", 5, intact), at("c", 9)),
			"ba", None, "",
		},
		{"no copy", asynchronous(Handover, at("a", 0), at("b", 5, standby), at("c", 5, has(Diverged))), "", None, ""},
		{
			"an order overrides cluster-replica-no-failover",
			asynchronous(Manual, at("a", 0, complete, is(Busy)), at("b", 0, complete, declines),
				at("c", 0, complete, crowded)),
			"cba", None, "",
		},

		{
			"a defect comes last",
			asynchronous(Takeover, at("a", 9, has(Missing)), at("b", 9, has(Diverged)), at("c", 5)), "cba", None, "",
		},
		{"a serving primary", asynchronous(Takeover, at("a", 5), at("b", 5, complete)), "ba", None, ""},
		{"that is unfit", asynchronous(Takeover, at("a", 5, complete, is(CannotSave)), at("b", 5)), "ba", None, ""},
		{
			"or alone has the data",
			asynchronous(Takeover, at("a", 6, is(CannotSave)), at("b", 5)), "ab", Unfit, takeover + "b",
		},
	} {
		d := c.shard.Choose()
		require.Equal(t, c.candidates, strings.Join(d.Candidates, ""), c.name)
		require.Equal(t, c.reason, d.Wait.Reason, c.name)
		require.Equal(t, c.command, strings.TrimPrefix(d.Wait.Command+" on "+d.Wait.On, " on "), c.name)
		require.Equal(t, c.candidates == "" || c.reason.postpones(), d.Successor() == "", c.name)
	}
}

// Whatever else is true of the copies, a restart never chooses one that may lack acknowledged writes which another has.
func TestRestartNeverPrefersOlderData(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	traits := []trait{
		intact, member, files, mismatch, declines, standby, building, crowded, has(Diverged),
		is(Busy), is(RefusesWrites), is(NoProgress), is(CannotSave),
	}
	for range 20000 {
		copies := []Copy{at("p", 1+r.Int64N(4), is(Impairment(r.IntN(3))))}
		for _, id := range []string{"a", "b", "c"} {
			copies = append(copies, at(id, 1+r.Int64N(4), traits[r.IntN(len(traits))], traits[r.IntN(len(traits))]))
		}
		shard := synchronous(Restart, copies...)
		needed, vouched := int64(0), int64(99)
		for _, c := range copies {
			needed = max(needed, c.Data.Offset)
			if c.Complete {
				vouched = min(vouched, c.Data.Offset)
			}
		}
		id := shard.Choose().Successor()
		chosen := copies[slices.IndexFunc(copies, func(c Copy) bool { return c.ID == id })]
		require.GreaterOrEqual(t, chosen.Data.Offset, min(needed, vouched), "%+v", copies)
	}
}

func TestRemedyFindsTheCommandOfAWait(t *testing.T) {
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	name := func(id string) string { return id + " (10.0.0.1:7000)" }
	for _, w := range []Wait{
		{Reason: Rollback, Node: a, Command: "CLUSTER ACCEPTROLLBACK", On: a},
		{Reason: StartingReplica, Node: a},
		{Reason: SilentReplica, Node: a},
		{Reason: Undecided, Node: a, Command: "CLUSTER FAILOVER TAKEOVER", On: a},
		{Reason: Unfit, Node: a, Impairment: Busy, Command: "SCRIPT KILL", On: a},
		{Reason: AbsentMember, Node: a, Command: "CLUSTER ACCEPTLOSS " + a + " " + b, On: b},
		{Reason: Unfit, Node: a, Impairment: CannotSave, Command: "CLUSTER ACCEPTLOSS " + a, On: b},
		{Reason: Unfit, Node: a, Impairment: CannotSave},
		{Reason: Unelectable, Node: a, Defect: Diverged, Command: "CLUSTER FAILOVER TAKEOVER", On: a},
	} {
		text := w.Describe(name)
		command, on := Remedy(text + ".")
		require.Equal(t, [2]string{w.Command, w.On}, [2]string{command, on}, text)
	}
}

func FuzzRemedy(f *testing.F) {
	f.Add("To keep it, run CLUSTER FAILOVER TAKEOVER on " + strings.Repeat("a", 40) + " (10.0.0.1:7000).")
	f.Fuzz(func(t *testing.T, text string) {
		if command, on := Remedy(text); command != "" || on != "" {
			require.Contains(t, text, "run "+command+" on "+on)
		}
	})
}

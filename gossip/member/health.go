package member

import (
	"cmp"
	"slices"

	"clusternode/internal/observe/health"
)

// Health adds what the cluster knows to the facts of a node, and judges them. digests returns those of the server.
func (b *Member) Health(f *health.Facts, digests func() map[string]string) *health.Report {
	voting := b.Voting()
	v := voting.view
	d, c := v.Durability(), v.Condition()
	f.Synchronous, f.InSync, f.InSyncReplicas, f.WaitsFor = !d.Async(), d.Member, len(d.Replicas), d.WaitsFor
	f.Down, f.Unlinked, f.OpenSlots = c.Down, c.Unlinked, c.OpenSlots
	f.Rival, f.DiskHangs, f.AwaitsPrimary = c.Rival, f.DiskHangs || c.DiskHangs, c.AwaitsPrimary
	f.Starved = c.Starved
	f.Uncovered = c.Uncovered
	f.RecoveryWaitsFor = c.RecoveryWaitsFor
	f.Voters, f.FixedVoters, f.Witness, f.Layout = len(voting.IDs), voting.layout.Fixed && voting.State != "stopping", b.witness, voting.layout
	f.Directory, f.PrimaryWentBack = b.directory(), v.RefusesPrimary()
	f.Directory.Blocked = f.Directory.Blocked || f.Directory.RolledBack && f.Link.Refusal != ""
	f.Recovering = (f.Recovering || b.node.Returning()) && !f.Directory.RolledBack
	f.OtherPinning = v.OtherPinning()
	voting.describeStandby(&f.Standby)
	a := v.Autopilot()
	f.Autopilot = health.Autopilot{State: a.State, WaitsFor: a.WaitsFor, Paused: a.Paused}
	f.Autopilot.Damages = int(b.damages.Load())
	if why := b.joinNotRecorded.Load(); why != nil {
		f.Autopilot.JoinNotRecorded = *why
	}
	if stale := b.staleSeeds.Load(); stale != nil {
		f.Autopilot.StaleSeeds = *stale
	}
	ownsSlots := func(m health.Member) bool { return m.ID == v.MyID() && m.OwnsSlots }
	f.Slotless = !f.Replica && !slices.ContainsFunc(f.Layout.Members, ownsSlots)
	f.Spare = a.State != "off" && f.Slotless
	f.NoFailover = b.cfg.Bool("cluster-replica-no-failover")
	if err := b.node.SaveError(); err != nil {
		f.NodesConfError = err.Error()
	}
	setting := func(name string) string {
		switch value := b.cfg.String(name); {
		case name != "cluster-durability" || value != "auto":
			return value
		case d.Wanted(): // auto conflicts with no explicit value, so it is compared by what it means here
			return "sync"
		}
		return "async"
	}
	compared := func() map[string]string {
		if v.KnownNodes() == 1 && v.Table.Assigned() == 0 { // it has joined no cluster yet
			return nil
		}
		all := digests()
		all["cluster-databases"], all["topology"] = b.cfg.String("cluster-databases"), v.TopologyDigest()
		if b.witness || f.Spare { // it gets only the libraries that are shared
			delete(all, "functions")
		}
		if b.witness {
			delete(all, "archive")
		}
		return all
	}
	return &health.Report{Findings: f.Findings(), Shard: v.MyShardID(), Setting: setting, Digests: compared}
}

// NotReady adds what the cluster knows to the facts of a node, and says why it is not ready, or returns "".
func (b *Member) NotReady(f *health.Facts) string {
	v := b.node.View()
	d := v.Durability()
	if v.IsReplica() && !f.Replica { // the facts are older than the view
		f.Replica, f.Link.Up = true, false
	}
	f.Synchronous, f.InSync = d.Wanted(), d.Member
	f.Standby.Is = v.Regions().Self.Standby
	f.Directory, f.CannotVote = b.directory(), slices.Contains(v.Voters().Abstaining, v.MyID())
	if why := v.Autopilot().NotReady; why != "" {
		return cmp.Or(f.NotReady(), "cluster: "+why)
	}
	return f.NotReady()
}

func (b *Member) directory() health.Directory {
	v := b.node.View()
	return health.Directory{RolledBack: v.RolledBack(), Blocked: v.RollbackBlocked(), Duplicate: b.node.Duplicate()}
}

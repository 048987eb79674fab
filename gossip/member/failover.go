package member

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/gossip"
	"clusternode/internal/netx"
)

// HistoryBegins lets the cluster know of a new history before long: after a crash the node has to know whose data goes on
// from its own.
func (b *Member) HistoryBegins() {
	b.tasks.Go(func() {
		_ = b.node.Do(func(m *cluster.Machine, _ time.Duration) error {
			m.SetData(b.host.Data())
			return nil
		}) // fails when the node ends
	})
}

// hold holds clients' writes back, so that a replica can take over without a loss, and
// lets it know where the stream ends.
func (b *Member) hold(p *cluster.Pause) {
	b.host.PauseWrites(true)
	pause := b.paused.Add(1)
	b.holds.Reset(p.For) // not until a time of day: that may jump, and a write would be lost
	b.tasks.Go(func() {
		var end cluster.Position
		b.host.Gate(func() {
			// A restarted primary must keep the offset of its files.
			if host, ok := b.host.(interface{ AskFinalAcks() }); ok && !b.node.Returning() {
				host.AskFinalAcks()
			}
			end = b.host.Data().End() // what was under way is in it
		})
		b.drained.Store(pause)
		if !b.node.Returning() { // held replies leave before the replica takes over
			b.host.AwaitCommit(time.Now().Add(drainMost))
		}
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.Paused(now, p, end)
			return nil
		}) // fails when the node ends: nobody waits then
	})
}

// drainMost bounds the wait for a commit before a manual failover.
const drainMost = time.Second

// WritesDrained reports whether a manual failover has paused writes, and all that were running have ended.
func (b *Member) WritesDrained() bool {
	drained := b.drained.Load()
	return drained != 0 && drained == b.paused.Load()
}

// awaitEvery is how often a replica that takes over looks whether it has everything, and
// awaitMost for how long, unless its timeout is longer.
// awaitNews is how long a node whose replicas have all gone waits to hear that one of them is the primary now.
const (
	awaitEvery = time.Millisecond
	awaitMost  = 10 * time.Second
	awaitNews  = 300 * time.Millisecond
)

// awaitReconnect is how long a primary that shuts down waits for a running replica that is not replicating. A replica
// tries to connect once a second, and would otherwise be elected without the latest writes.
const awaitReconnect = 1500 * time.Millisecond

// await tells the machine when the node's data has reached a position.
func (b *Member) await(p cluster.Position) {
	b.tasks.Go(func() {
		look := time.NewTicker(awaitEvery)
		defer look.Stop()
		for end := time.Now().Add(max(awaitMost, b.manualFailoverTimeout())); !b.host.Data().Has(p); {
			select {
			case <-look.C:
			case <-b.stopping:
				return
			}
			if time.Now().After(end) {
				return
			}
		}
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.SetData(b.host.Data())
			m.Reached(now)
			return nil
		}) // as above
	})
}

// HandOver lets a replica take the place of this node, which is about to stop, and waits
// for that, for a few node timeouts at most, and while there are replicas and voters: the whole cluster may
// be stopping. Without it the others would have to notice. It reports false if abort came first.
// It does nothing without auto-failover-on-shutdown.
func (b *Member) HandOver(abort <-chan struct{}) bool {
	return !b.handsOver.True() || b.awaitInSyncReplica(abort) && b.FailOver(abort)
}

// awaitInSyncReplica lets a replica finish its resynchronization, for shutdown-timeout at most, if this node has the
// only copy of a synchronous shard under the autopilot. Otherwise the shard would be down until this node returns with
// its files. It reports false if abort came first.
func (b *Member) awaitInSyncReplica(abort <-chan struct{}) bool {
	began, limit := time.Now(), time.Duration(b.cfg.Int("shutdown-timeout"))*time.Second
	seen := began // when a replica was last known to be on its way
	for logged := false; b.piloted() && b.OwnsSlots() && time.Since(began) < limit; logged = true {
		v := b.node.View()
		d := v.Durability()
		onlyCopy := d.Mode == "sync" && (len(d.Replicas) == d.Restarted || b.host.Replicas() == 0)
		c := v.Condition()
		if c.LoadingReplicas > 0 {
			seen = time.Now()
		}
		connected := b.host.Replicas() > 0 || time.Since(seen) < awaitReconnect
		if !onlyCopy || !connected || c.LinkedReplicas == 0 || c.VotersGone {
			break
		}
		if !logged {
			b.log.Notice("Waiting for a replica to synchronize, so that it can take over.")
		}
		select {
		case <-time.After(10 * awaitEvery):
		case <-abort:
			return false
		case <-b.stopping:
			return true
		}
	}
	return true
}

// beginHandOver reports whether a replica may take over. The machine learns only at its next tick that a replica has
// synchronized, and so is about to join the in-sync set.
func (b *Member) beginHandOver() (asked bool) {
	for began := time.Now(); ; time.Sleep(10 * awaitEvery) {
		err := b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.SetData(b.host.Data())
			asked = m.HandOver(now)
			return nil
		})
		d := b.node.View().Durability()
		mayJoin := b.OwnsSlots() && d.Mode == "sync" && b.host.Replicas() > len(d.Replicas)-d.Restarted
		if err != nil || asked || !mayJoin || time.Since(began) > awaitNews {
			return err == nil && asked
		}
	}
}

// FailOver is HandOver regardless of auto-failover-on-shutdown.
func (b *Member) FailOver(abort <-chan struct{}) bool {
	if !b.beginHandOver() {
		return true
	}
	look := time.NewTicker(awaitEvery)
	defer look.Stop()
	began := time.Now()
	followed := began
	var seen *cluster.View
	for end := followed.Add(2 * cluster.Patience(time.Duration(b.cfg.Int("cluster-node-timeout"))*time.Millisecond)); !b.node.View().IsReplica(); {
		select {
		case <-look.C:
		case <-abort:
			return false
		case <-b.stopping:
			return true
		}
		if v := b.node.View(); v != seen {
			seen = v
			if !b.continueHandOver() {
				b.log.Notice("No replica is eligible for failover.")
				return true
			}
		}
		now := time.Now()
		early := now.Sub(began) < awaitReconnect
		condition := seen.Condition()
		hasReplica := b.host.Replicas() > 0 || early && condition.LinkedReplicas > 0
		if hasReplica && (early || !condition.VotersGone) {
			followed = now
		}
		if (now.After(end) || now.Sub(followed) > awaitNews) && !b.node.View().IsReplica() { // continueHandOver waits for the disk
			b.log.Warning("Timed out waiting for a replica to be promoted.")
			return true
		}
	}
	b.log.Notice("Failover completed: a replica was promoted.")
	return true
}

// continueHandOver reports whether a replica has taken over or still may.
func (b *Member) continueHandOver() bool {
	var possible atomic.Bool // Do returns early when the node stops
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		possible.Store(m.ContinueHandOver(now))
		return nil
	})
	return possible.Load()
}

// leaveWait bounds the wait for a replica's removal from the in-sync set. Its shard may have too few others, or the
// whole cluster may be stopping.
const leaveWait = 500 * time.Millisecond

// LeaveInSyncSet asks the primary of this replica to stop waiting for it, until stay is called. With wait, it returns
// when the primary has done so, or after half a second.
func (b *Member) LeaveInSyncSet(wait bool) (stay func()) {
	if v := b.node.View(); !v.IsReplica() || v.Durability().Async() {
		return func() {}
	}
	asking, stay := context.WithCancel(context.Background())
	released, release := context.WithTimeout(asking, leaveWait)
	go func() {
		defer release()
		ask := func(m *cluster.Machine, now time.Duration) error { return m.SetLeaving(now, asking.Err() == nil) }
		for pause := time.Duration(0); netx.Sleep(asking.Done(), pause); {
			pause = 5 * awaitEvery
			err := b.node.Do(ask)
			if errors.Is(err, gossip.ErrClosed) {
				return
			}
			if err != cluster.ErrInSync || b.node.View().Condition().VotersGone || released.Err() != nil {
				release()
				pause = leaveWait
			}
		}
		_ = b.node.Do(ask) // it withdraws the request even if nodes.conf cannot be saved
	}()
	if wait {
		<-released.Done()
	}
	return stay
}

// ShuttingDown tells the shard whether this node makes a final save. A hung disk delays it by a second at most.
func (b *Member) ShuttingDown(saves bool) {
	told := make(chan struct{})
	go func() {
		defer close(told)
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.SetData(b.host.Data())
			m.ShuttingDown(now, saves)
			return nil
		}) // the node stops even if it cannot save nodes.conf
	}()
	select {
	case <-told:
	case <-time.After(time.Second):
	}
}

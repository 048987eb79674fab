package rolling

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx"
	"clusternode/internal/observe/health"
)

const (
	lookEvery = 100 * time.Millisecond
	// noteAfter is how long a wait lasts before its reason is reported, and the least time between two reasons.
	noteAfter = 3 * time.Second
)

// blocking are the warnings with which the cluster cannot spare a node.
var blocking = append([]health.Kind{health.Syncing, health.NotInSync, health.Resharding, health.Unchecked, health.StandbyUnreachable}, topology.OfAbsentStandby...)

// ofReplication are the findings that a replica causes while its primary refuses it.
var ofReplication = []health.Kind{health.LinkDown, health.Syncing, health.NotInSync, health.Lagging, health.TooFewReplicas, health.Durability}

// finalError ends a wait at once.
type finalError struct{ error }

// await reads the cluster until ready returns nil, and returns that view.
func (r *Restart) await(limit time.Duration, ready func(*topology.View) error) (*topology.View, error) {
	began, told := time.Now(), ""
	for noteAt := began.Add(noteAfter); ; {
		v, err := r.look()
		if err == nil {
			if err = ready(v); err == nil {
				return v, nil
			}
			v.ReadZones()
			if mixed := v.MixedReleases(); mixed != nil {
				err = finalError{mixed}
			}
			v.Close()
		}
		switch {
		case errors.As(err, new(finalError)):
			return nil, err
		case errors.As(err, new(topology.IndexesPending)):
			began = time.Now()
		case time.Since(began) > limit:
			return nil, fmt.Errorf("after %v, %w", limit, err)
		}
		if time.Now().After(noteAt) && err.Error() != told {
			told, noteAt = err.Error(), time.Now().Add(noteAfter)
			r.o.Progress("Waiting, because " + firstLine(told))
		}
		if !netx.Sleep(r.access.Ctx.Done(), lookEvery) {
			return nil, errInterrupted
		}
	}
}

var errInterrupted = errors.New("interrupted")

// look reads the cluster through any member. It prefers one that is not being restarted.
func (r *Restart) look() (v *topology.View, err error) {
	for range r.addresses {
		if v, err = r.access.Look(r.addresses[0]); err == nil {
			if slices.ContainsFunc(v.Nodes, func(n *topology.Node) bool { return r.node(n.ID) != nil }) {
				return v, nil
			}
			v.Close()
			err = fmt.Errorf("%s is no longer a member of the cluster", r.addresses[0])
		}
		r.addresses = append(r.addresses[1:], r.addresses[0])
	}
	return nil, err
}

// healthy says why the cluster cannot spare the next node now. next is nil after the last one.
func healthy(v *topology.View, next *Node) error {
	// Only its restart can repair such a replica, and its shard loses nothing by that.
	refused := next != nil && slices.ContainsFunc(v.Nodes, func(n *topology.Node) bool { return n.ID == next.ID && lacksDatabases(v, n) })
	expected := func(p topology.Problem) bool {
		if p.Kind == health.PinningDiffers { // The pinned databases stay closed until all nodes agree.
			return next != nil
		}
		if p.Kind == health.SharedApplyFailed && strings.Contains(p.Text, "this release cannot share") { // Only an upgrade repairs that.
			return next != nil
		}
		if p.Kind.OfArchive() { // A restart may be the repair, as for new credentials.
			return true
		}
		return refused && slices.Contains(ofReplication, p.Kind)
	}
	problems, warnings := v.Diagnose(false, &topology.SlotDoubts{})
	lost, _ := v.VoterProblems()
	warnings = slices.DeleteFunc(warnings, func(p topology.Problem) bool { return !slices.Contains(blocking, p.Kind) })
	if found := slices.DeleteFunc(slices.Concat(problems, lost, warnings), expected); len(found) > 0 {
		return errors.New(found[0].Text)
	}
	if err := v.Unsettled(); err != nil {
		return err
	}
	if err := v.CheckRegionsSteady(); err != nil {
		return err
	}
	if a := v.Autopilot(); a.State == "working" {
		return errors.New("the autopilot is changing the cluster. " + a.Step)
	}
	for _, n := range v.Alive() {
		if s := n.Voters; s.Fixed() && (s.State != "on" || s.Reachable < len(s.IDs)) {
			return fmt.Errorf("%s reaches %d of %d voters, whose state is %s", n.Addr, s.Reachable, len(s.IDs), s.State)
		}
		if err := replicated(v, n); err != nil && !refused {
			return err
		}
	}
	for _, n := range v.Alive() {
		if err := v.AwaitsIndexes(n); err != nil {
			return err
		}
	}
	return nil
}

// replicated compares replication IDs, because a link that is up may still be the one to a former primary.
func replicated(v *topology.View, primary *topology.Node) error {
	replicas := slices.DeleteFunc(v.ReplicasOf(primary.ID), func(n *topology.Node) bool { return n.Conn == nil })
	if len(replicas) == 0 {
		return nil
	}
	own := primary.ReplicationInfo()
	for _, n := range replicas {
		info := n.ReplicationInfo()
		if client.InfoField(info, "master_link_status") != "up" || client.InfoField(info, "master_replid") != client.InfoField(own, "master_replid") {
			return fmt.Errorf("%s has not synchronized with its primary %s", n.Addr, primary.Addr)
		}
	}
	replicas = slices.DeleteFunc(replicas, func(n *topology.Node) bool { return n.Standby && n.Region != primary.Region })
	if members := client.InfoNumber(own, "in_sync_replicas"); primary.Synchronous && !primary.Slots.Empty() && members < int64(len(replicas)) {
		return fmt.Errorf("%d of the %d replicas of %s are in sync", members, len(replicas), primary.Addr)
	}
	return nil
}

package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

const (
	// failoverLimit bounds the wait for a target to serve all slots again.
	failoverLimit = 2 * time.Minute
	// failoverPoll is the pause between attempts, each of which connects to all nodes.
	failoverPoll = 200 * time.Millisecond
	// replicationLimit bounds the wait for replicas to acknowledge the writes.
	replicationLimit = 10 * time.Second
)

var errNotServed = errors.New("the target has not recovered")

// target is the cluster or standalone primary that a restore writes to. It finds the primaries again after a failover,
// even if the node that the user has named is down.
type target struct {
	access *topology.Access
	first  func() (*topology.View, error)

	view    *topology.View
	watch   topology.LossWatch
	entry   string   // the address that has answered last; "" for that of the first view
	members []string // the addresses of a standalone primary and its replicas, past and present
}

func (t *target) close() {
	if t.view != nil {
		t.view.Close()
	}
}

// look replaces the view with a current one in which every slot is served. Only the first call does not wait for that.
func (t *target) look() error {
	if t.view == nil {
		v, err := t.first()
		if err != nil {
			return err
		}
		return t.adopt(v)
	}
	t.view.Close()
	find := t.findCluster
	if t.view.Nodes[0].Standalone() {
		find = t.findPrimary
	}
	for began, told := time.Now(), false; ; {
		v, entry, err := find()
		if err == nil {
			err = t.adopt(v)
		}
		switch waited := time.Since(began); {
		case err == nil:
			t.entry = entry
			return nil
		case waited > failoverLimit, isRefusal(err):
			return fmt.Errorf("%w: %w", errNotServed, err)
		case waited > time.Second && !told:
			told = true
			t.access.Note("Waiting up to %.0f minutes for the target: %v", failoverLimit.Minutes(), err)
		}
		select {
		case <-time.After(failoverPoll):
		case <-t.access.Ctx.Done():
			return errInterrupted
		}
	}
}

// isRefusal reports whether err is an error reply that no failover or restart explains.
func isRefusal(err error) bool {
	reply := client.ErrorReply(err)
	return reply != "" && !client.IsTransientReply(reply) && !client.IsTemporaryReply(reply)
}

func (t *target) adopt(v *topology.View) error {
	if err := t.watch.Observe(v); err != nil {
		v.Close()
		return err
	}
	t.view = v
	if n := v.Nodes[0]; n.Standalone() {
		t.members = slices.Concat(t.members, []string{n.Addr}, t.state(n).Replicas)
		slices.Sort(t.members)
		t.members = slices.Compact(t.members)
	}
	return nil
}

// state returns what a primary of the view said at the last observation.
func (t *target) state(n *topology.Node) topology.PrimaryState { return t.watch.Primaries[n.ID] }

// anyPrimary reports whether a condition holds for one of the primaries.
func (t *target) anyPrimary(is func(topology.PrimaryState) bool) bool {
	return slices.ContainsFunc(t.view.Primaries(), func(n *topology.Node) bool { return is(t.state(n)) })
}

// findCluster reads the cluster through the first known member that answers.
func (t *target) findCluster() (_ *topology.View, entry string, failed error) {
	for _, known := range t.view.Alive() {
		v, err := t.access.Look(known.Addr)
		if err != nil {
			failed = cmp.Or(failed, err)
			continue
		}
		isKnown := func(n *topology.Node) bool { return n.ID == known.ID }
		wasRemoved := len(v.Nodes) == 1 && v.Nodes[0].Slots.Empty()
		if wasRemoved || !slices.ContainsFunc(v.Nodes, isKnown) {
			v.Close()
			failed = cmp.Or(failed, fmt.Errorf("%s is no longer a member of the cluster", known.Addr))
			continue
		}
		t.entry = known.Addr // If the wait fails, the resume command needs a node that is still up.
		if err := requireServed(v); err != nil {
			v.Close()
			return nil, "", err
		}
		return v, known.Addr, nil
	}
	return nil, "", failed
}

func requireServed(v *topology.View) error {
	if lost := v.LostPrimaries(); len(lost) > 0 {
		return fmt.Errorf("a primary is down: %w", lost[0].Err)
	}
	for _, p := range v.Problems() {
		if topology.OfSlots(p.Kind) {
			return errors.New(p.Text)
		}
	}
	return nil
}

// findPrimary returns the standalone primary, or the replica that was promoted in its place.
func (t *target) findPrimary() (_ *topology.View, entry string, _ error) {
	old := t.view.Nodes[0]
	var primaries, attached []string
	if v, _, err := t.access.LookSide(old.Addr, t.access.Who); err == nil {
		state, _ := topology.ReadPrimaryState(v.Nodes[0]) // After an error, all members are asked.
		v.Close()
		primaries = append(primaries, old.Addr)
		attached = state.Replicas
	}
	for _, addr := range t.members {
		if addr != old.Addr && !slices.Contains(attached, addr) && t.wasPromoted(addr, t.state(old).ReplID) {
			primaries = append(primaries, addr)
		}
	}
	// Sentinel demotes the old primary some seconds after the promotion. Writes to it would be lost then.
	if len(primaries) > 1 {
		return nil, "", fmt.Errorf("%s and %s are both primaries, as in an unfinished failover", primaries[0], primaries[1])
	}
	entry = old.Addr
	if len(primaries) == 1 {
		entry = primaries[0]
	}
	v, _, err := t.access.LookSide(entry, t.access.Who)
	if err == nil && entry != old.Addr {
		t.access.Note("Continuing on %s, which has replaced %s ...", entry, old.Addr)
	}
	return v, entry, err
}

// wasPromoted reports whether a server is a primary that had a replication ID before its promotion.
func (t *target) wasPromoted(addr, replID string) bool {
	c, err := client.DialOnce(t.access.Ctx, addr, t.access.Who)
	if err != nil {
		return false
	}
	defer c.Close()
	info, err := c.Text("INFO", "replication")
	return err == nil && client.InfoField(info, "role") == "master" && client.InfoField(info, "master_replid2") == replID
}

// awaitReplicas waits until the replicas have all writes so far, so that a later failover keeps them. It compares offsets,
// because WAIT covers only the writes of its own connection, and each pass has new connections.
func (t *target) awaitReplicas() error {
	return t.view.Each(t.view.Primaries(), func(n *topology.Node) error {
		if n.Synchronous {
			return nil
		}
		written, err := topology.ReadPrimaryState(n)
		current, began := written, time.Now()
		for err == nil && current.Acknowledged < written.Offset && current.ReplID == written.ReplID {
			if time.Since(began) > replicationLimit || t.access.Ctx.Err() != nil {
				return fmt.Errorf("a replica of %s lags", n.Addr)
			}
			time.Sleep(topology.PollEvery)
			current, err = topology.ReadPrimaryState(n)
		}
		if err == nil && len(current.Replicas) < len(t.state(n).Replicas) {
			return fmt.Errorf("a replica of %s has lost its link", n.Addr)
		}
		return err
	})
}

// awaitFreed waits until the primaries have freed the values that UNLINK has deleted.
func (t *target) awaitFreed() {
	_ = t.access.Await(client.Timeout, func() error { // Clients may keep deleting. A lack of memory is reported later.
		for _, n := range t.view.Primaries() {
			if info, err := n.Conn.Text("INFO", "memory"); err == nil && client.InfoNumber(info, "lazyfree_pending_objects") > 0 {
				return errors.New("memory is being freed")
			}
		}
		return nil
	})
}

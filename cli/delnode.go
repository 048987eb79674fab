package cli

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/migration"
)

var delNodeVerb = verb{
	name: "del-node", args: "HOST:PORT NODE", least: 2, most: 2,
	summary: "Remove a node from a cluster",
	story: `Removes NODE, which is a node ID, an ID prefix or HOST:PORT. The other nodes
forget it, its replicas are assigned to other primaries, and it is reset. An
unreachable node can be removed if it owns no slots.

A primary that owns slots is removed only with --drain, which first migrates
them to the other primaries.`,
	example: "clusternode cluster del-node 10.0.0.1:7000 10.0.0.4:7000 --drain",
	options: []string{"drain", "yes", "timeout", "key-by-key", "pipeline", "replace"},
	run:     runDelNode,
}

func runDelNode(s *session) (any, error) {
	v, err := s.look(s.args[0])
	if err != nil {
		return nil, err
	}
	defer func() { v.close() }()
	n, err := s.find(v, s.args[1])
	if err != nil {
		return nil, err
	}
	if !n.Slots.Empty() && (!s.o.drain || n.conn == nil) {
		return nil, v.hasSlots(n)
	}
	if err := s.confirmFor(v, fmt.Sprintf("Remove %s (%s), which has %s?", n.addr, n.ID, count(n.Slots.Len(), "slot"))); err != nil {
		return nil, err
	}
	if !n.Slots.Empty() {
		if err := s.drain(v, n); err != nil {
			return nil, err
		}
		// Clients that do not know yet who has the slots now are told so only while the node is in the cluster.
		select {
		case <-s.ctx.Done():
			return nil, errors.New("interrupted: the node was drained but is still in the cluster; run del-node again to remove it")
		case <-time.After(clientsLearn):
		}
		v.close() // roles have changed: who has lost all slots may follow who has them now
		drained, err := s.look(s.args[0])
		if err != nil {
			return nil, fmt.Errorf("%s was drained but is still in the cluster: %w", n.addr, err)
		}
		v = drained
		if n, err = v.find(n.ID); err != nil {
			return nil, err
		}
	}
	if err := v.adopt(v.replicasOf(n.ID)); err != nil {
		return nil, err
	}
	if err := v.forget(n); err != nil {
		return nil, err
	}
	if n.conn != nil {
		n.conn.Close()
	}
	v.nodes = v.filter(func(other *node) bool { return other != n })
	if err := v.settle(&s.access); err != nil {
		return nil, err
	}
	s.out.okf("%s (%s) was removed from the cluster.", n.addr, n.ID)
	return nil, nil
}

// clientsLearn is how long a drained node goes on to redirect clients.
const clientsLearn = 2 * time.Second

func (v *view) hasSlots(n *node) error {
	if n.conn == nil {
		return fmt.Errorf("cannot remove %s while it owns slots: %w\n%s", n.addr, n.err, v.recoveryAdvice(n))
	}
	return fmt.Errorf("cannot remove %s, because it has %s with %s. To migrate them to the other primaries and remove it, run:%s",
		n.addr, count(n.Slots.Len(), "slot"), count(n.keys, "key"), v.command("del-node", shortID(n.ID), "--drain"))
}

// drain moves all slots of a node to the primaries that have some.
func (s *session) drain(v *view, n *node) error {
	if err := s.served(v); err != nil {
		return err
	}
	nodes, from := v.primaries(), 0
	var to []int
	for i, p := range nodes {
		if p == n {
			from = i
		} else if !p.Slots.Empty() {
			to = append(to, i)
		}
	}
	if len(to) == 0 {
		return errors.New("cannot drain the only primary that owns slots: first migrate some to another primary with reshard")
	}
	moves := migration.Drain(slotsOf(nodes), from, to)
	result, keys, err := s.announce(nodes, moves)
	if err != nil {
		return err
	}
	return s.carryOut(v, nodes, moves, &result, keys)
}

// adopt finds other primaries for replicas whose own one goes.
func (v *view) adopt(orphans []*node) error {
	for _, r := range orphans {
		if r.conn == nil {
			continue
		}
		gone := r.Primary
		r.Primary = ""
		next := v.needsReplica(&node{line: line{ID: gone}, addr: r.addr}, v.voters())
		if next == nil {
			return errors.New("cannot reassign the replicas, because no other primary with slots is reachable: remove the replicas first")
		}
		if err := r.replicate(next.ID); err != nil {
			return err
		}
		r.Primary = next.ID
	}
	return nil
}

// forget takes a node out of the cluster. It is emptied first: if it still knew the others it would tell them of itself. It also gets a new id,
// as for a minute the others refuse the one that they were told to forget, and it may come back before.
func (v *view) forget(n *node) error {
	if n.conn != nil {
		err := n.conn.Ensure([]string{"CLUSTER", "RESET", "HARD"}, func() (bool, error) {
			id, err := n.conn.Text("CLUSTER", "MYID")
			return id != n.ID, err
		})
		if err != nil {
			return err
		}
	}
	return v.each(v.alive(), func(other *node) error {
		if other == n {
			return nil
		}
		_, err := other.conn.Do("CLUSTER", "FORGET", n.ID)
		if err != nil && strings.Contains(err.Error(), "Unknown node") {
			return nil // it has heard of it already
		}
		return err
	})
}

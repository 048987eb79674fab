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
	summary: "remove a node",
	story: `Removes a node, named by its id, the beginning of it, or HOST:PORT, from the cluster: the others forget
it, its replicas get another primary, and it is empty afterwards. One that is down can be removed, too.
A primary with slots is refused, unless --drain moves them to the other primaries first.`,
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
		return nil, hasSlots(n)
	}
	if err := s.confirm(fmt.Sprintf("Remove %s (%s), which has %s?", n.addr, n.ID, count(n.Slots.Len(), "slot"))); err != nil {
		return nil, err
	}
	if !n.Slots.Empty() {
		if err := s.drain(v, n); err != nil {
			return nil, err
		}
		// Clients that do not know yet who has the slots now are told so only while the node is in the cluster.
		select {
		case <-s.ctx.Done():
			return nil, errors.New("interrupted: the node has no slots any more, and is still in the cluster")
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
		n.conn.close()
	}
	v.nodes = v.filter(func(other *node) bool { return other != n })
	if err := v.settle(s); err != nil {
		return nil, err
	}
	s.out.okf("%s (%s) is no longer in the cluster.", n.addr, n.ID)
	return nil, nil
}

// clientsLearn is how long a drained node goes on to redirect clients.
const clientsLearn = 2 * time.Second

func hasSlots(n *node) error {
	if n.conn == nil {
		return fmt.Errorf("%s has %s and does not answer: let a replica take over (`clusternode cluster failover REPLICA --takeover`) or, if it is gone for good, give its slots to others (`clusternode cluster fix --fix-with-unreachable-primaries`) first",
			n.addr, count(n.Slots.Len(), "slot"))
	}
	return fmt.Errorf("%s has %s with %s: --drain moves them to the other primaries first", n.addr, count(n.Slots.Len(), "slot"), count(n.keys, "key"))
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
		return errors.New("there is no other primary that could take its slots")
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
		next := v.needsReplica(&node{line: line{ID: gone}, addr: r.addr})
		if next == nil {
			return errors.New("there is no other primary with slots that its replicas could follow")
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
		if _, err := n.conn.do("CLUSTER", "RESET", "HARD"); err != nil {
			return err
		}
	}
	return v.each(v.alive(), func(other *node) error {
		if other == n {
			return nil
		}
		_, err := other.conn.do("CLUSTER", "FORGET", n.ID)
		if err != nil && strings.Contains(err.Error(), "Unknown node") {
			return nil // it has heard of it already
		}
		return err
	})
}

package cli

import (
	"errors"
	"fmt"
	"net"
)

var addNodeVerb = verb{
	name: "add-node", args: "NEW_HOST:PORT HOST:PORT", least: 2, most: 2,
	summary: "Add an empty node as a primary or a replica",
	story: `Adds the empty node NEW_HOST:PORT to the cluster that HOST:PORT belongs to,
and waits until all nodes agree. By default it becomes a primary without slots
and receives the cluster's function libraries. Use rebalance
--use-empty-primaries to assign slots to it.

With --replica, it joins the primary with the fewest reachable replicas, which
may be a new primary without slots. --primary-id selects another one.

A clusternode node cannot join a Redis or Valkey cluster, or the reverse.`,
	example: "clusternode cluster add-node 10.0.0.7:7000 10.0.0.1:7000 --replica",
	options: []string{"replica", "primary-id"},
	run:     runAddNode,
}

func runAddNode(s *session) (any, error) {
	v, err := s.look(s.args[1])
	if err != nil {
		return nil, err
	}
	defer v.close()
	fresh, err := s.emptyNodes(s.args[:1])
	if errors.Is(err, errMember) {
		return nil, fmt.Errorf("%w\nThe first address must be the new node, and the second a node of the cluster", err)
	}
	if err != nil {
		return nil, err
	}
	n := fresh.nodes[0]
	primary, err := s.futurePrimary(v, n)
	if err == nil {
		err = sameBus(append(v.alive(), n))
	}
	if err == nil && primary == nil {
		err = s.copyFunctions(v, n)
	}
	v.nodes = append(v.nodes, n) // which v closes, too
	if err != nil {
		return nil, err
	}
	if err := v.introduce([]*node{n}); err != nil {
		return nil, err
	}
	if err := s.await(joinLimit, func() error { return v.apart(n) }); err != nil {
		return nil, errors.Join(err, v.forget(n))
	}
	if primary != nil {
		if err := n.replicate(primary.ID); err != nil {
			return nil, err
		}
	}
	if err := v.settle(&s.access); err != nil {
		return nil, err
	}
	if primary != nil {
		s.out.okf("%s is now a replica of %s.", n.addr, primary.addr)
	} else {
		s.out.okf("%s is now a primary without slots. To assign slots to it, run:%s", n.addr, v.command("rebalance", "--use-empty-primaries"))
	}
	return checkResult{Nodes: v.report(), Problems: []problem{}}, nil
}

// futurePrimary is whose replica the new node becomes, nil if it becomes a primary.
func (s *session) futurePrimary(v *view, n *node) (*node, error) {
	if s.o.primary != "" {
		primary, err := s.find(v, s.o.primary)
		if err == nil && primary.replica() {
			err = fmt.Errorf("%s is a replica: specify its primary, %s, with --primary-id", primary.addr, v.nameOf(primary.Primary))
		}
		return primary, err
	}
	if !s.o.asReplica {
		return nil, nil
	}
	primary := v.needsReplica(n, v.primaries()) // one without slots was added to become a shard
	if primary == nil {
		return nil, errors.New("cannot add a replica, because no primary is reachable. For details, run:" + v.command("check"))
	}
	return primary, nil
}

// needsReplica is the primary with the fewest reachable replicas. Of equal ones, it prefers one with slots, and then one
// on another host than n.
func (v *view) needsReplica(n *node, among []*node) *node {
	host, _, _ := net.SplitHostPort(n.addr)
	var best *node
	least := 0
	for _, p := range among {
		if p.ID == n.ID || p.conn == nil {
			continue
		}
		cost := 4 * len(v.liveReplicasOf(p))
		if p.Slots.Empty() {
			cost += 2
		}
		if other, _, _ := net.SplitHostPort(p.addr); other == host {
			cost++
		}
		if best == nil || cost < least {
			best, least = p, cost
		}
	}
	return best
}

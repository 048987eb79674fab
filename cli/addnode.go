package cli

import (
	"errors"
	"fmt"

	"clusternode/internal/admin/topology"
)

var addNodeSubcommand = subcommand{
	name: "add-node", args: "NEW_HOST:PORT HOST:PORT", least: 2, most: 2,
	summary: "Add an empty node as a primary or a replica",
	description: `Adds the empty node NEW_HOST:PORT to the cluster that HOST:PORT belongs to,
verifies the announced addresses, and waits until all nodes agree. By default
it becomes a primary without slots and receives the cluster's function
libraries. Use rebalance --use-empty-primaries to assign slots to it.

With --replica, it joins the primary with the fewest reachable replicas, which
may be a new primary without slots. --primary-id selects another one. add-node
waits until the replica has connected, but not for its data.

A node with cluster-witness yes joins as a witness, without slots or data.

A node outside the active region always joins as a standby, by default of the
primary with the fewest standbys in that region.

A clusternode node cannot join a Redis or Valkey cluster, or the reverse.`,
	example: "clusternode cluster add-node 10.0.0.7:7000 10.0.0.1:7000 --replica",
	options: []string{"replica", "primary-id"},
	run:     runAddNode,

	addressLast: true,
}

func runAddNode(s *session) (any, error) {
	v, err := s.Look(s.args[1])
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := v.CheckManual("A node with cluster-autopilot and cluster-seeds joins by itself. To put it to use, run:", "--shards", "N", "--replicas", "M"); err != nil {
		return nil, err
	}
	fresh, err := s.emptyNodes(s.args[:1], (*topology.Node).Empty)
	if errors.Is(err, topology.ErrMember) {
		return nil, fmt.Errorf("%w\nThe first address must be the new node, and the second a node of the cluster", err)
	}
	if err != nil {
		return nil, err
	}
	n := fresh.Nodes[0]
	primary, err := s.futurePrimary(v, n)
	if err == nil {
		err = topology.SameBus(append(v.Alive(), n))
	}
	if err == nil && primary == nil && !n.Witness {
		err = s.CopyFunctions(v, n)
	}
	v.Nodes = append(v.Nodes, n) // which v closes, too
	if err != nil {
		return nil, err
	}
	if err := v.Invite(n); err != nil {
		return nil, err
	}
	if err := v.Introduce([]*topology.Node{n}); err != nil {
		return nil, err
	}
	if err := s.Await(topology.JoinLimit, func() error { return v.Apart(n) }); err != nil {
		return nil, errors.Join(err, v.Forget(n))
	}
	if err := v.AwaitAddresses(&s.Access, n); err != nil {
		return nil, errors.Join(err, v.Forget(n))
	}
	if primary != nil {
		if err := n.Replicate(primary.ID); err != nil {
			return nil, err
		}
	}
	if err := v.Settle(&s.Access); err != nil {
		return nil, err
	}
	if err := v.AwaitConnections(&s.Access, fresh.Nodes, s.out.warning); err != nil {
		return nil, fmt.Errorf("the node has joined, but %w", err)
	}
	if primary != nil && v.Regions().Standby(n.Region) {
		s.out.okf("%s is now a standby of %s in region %s.", n.Addr, primary.Addr, n.Region)
	} else if primary != nil {
		s.out.okf("%s is now a replica of %s.", n.Addr, primary.Addr)
	} else if n.Witness {
		s.out.okf("%s is now a witness. To see whether it votes, run:%s", n.Addr, v.Command("voters"))
	} else {
		s.out.okf("%s is now a primary without slots. To assign slots to it, run:%s", n.Addr, v.Command("rebalance", "--use-empty-primaries"))
	}
	return checkResult{Nodes: v.Reports(), Problems: []topology.Problem{}}, nil
}

// futurePrimary is whose replica the new node becomes, nil if it becomes a primary.
func (s *session) futurePrimary(v *topology.View, n *topology.Node) (*topology.Node, error) {
	if n.Witness && (s.o.primary != "" || s.o.asReplica) {
		return nil, fmt.Errorf("%s is a witness, which cannot be a replica: add it without --replica and --primary-id", n.Addr)
	}
	regions := v.Regions()
	if regions.On() && n.Region == "" {
		return nil, fmt.Errorf("%s has no region, but the cluster has an active one. Set cluster-region on it, which needs a release with regions", n.Addr)
	}
	if !regions.On() && n.Region != "" && len(v.InRegion(n.Region)) == 0 {
		s.out.sayf("Warning: %s is in region %s, but is no standby until the cluster has an active region. See docs/operate/regions.md.", n.Addr, n.Region)
	}
	if s.o.primary != "" {
		primary, err := s.Find(v, s.o.primary)
		if err == nil && primary.Replica() {
			err = fmt.Errorf("%s is a replica: specify its primary, %s, with --primary-id", primary.Addr, v.NameOf(primary.Primary))
		}
		if err == nil && primary.Witness {
			err = witnessError(primary)
		}
		return primary, err
	}
	joinsAsStandby := regions.Standby(n.Region) && !n.Witness
	if !s.o.asReplica && !joinsAsStandby {
		return nil, nil
	}
	primary := v.NeedsReplica(n, v.Primaries()) // one without slots was added to become a shard
	if primary == nil {
		return nil, errors.New("cannot add a replica, because no primary is reachable. For details, run:" + v.Command("check"))
	}
	return primary, nil
}

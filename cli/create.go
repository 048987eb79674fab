package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/migration"
	"clusternode/slots"
)

var createVerb = verb{
	name: "create", args: "HOST:PORT HOST:PORT HOST:PORT ...", least: 1, most: -1,
	summary: "Create a cluster from empty nodes",
	story: `Creates a cluster from empty nodes that were started with --cluster-enabled
yes. Slots are distributed evenly among the primaries. Where possible,
replicas are placed on other hosts than their primaries, and in other zones
if the nodes set availability-zone.

It verifies that the nodes can reach each other's client and cluster bus
ports, and waits until every node reports cluster_state:ok. With synchronous
replication, it also waits until all replicas are in sync.`,
	example: "clusternode cluster create --replicas 1 \\\n" +
		"    10.0.0.1:7000 10.0.0.2:7000 10.0.0.3:7000 \\\n" +
		"    10.0.0.4:7000 10.0.0.5:7000 10.0.0.6:7000",
	options: []string{"replicas", "durability", "yes", "if-needed"},
	run:     runCreate,
}

// runCreate makes the cluster in an order that lets the news travel fast: slots are owned before the nodes meet, so that their first
// words to each other carry them.
func runCreate(s *session) (any, error) {
	if mode := s.o.durability; mode != "" && mode != "sync" && mode != "async" {
		return nil, usagef("--durability must be sync or async")
	}
	if s.o.ifNeeded {
		if there, result, err := s.clusterIsThere(); there {
			return result, err
		}
	}
	v, err := s.emptyNodes(s.args)
	if err != nil {
		return nil, err
	}
	defer v.close()
	if err := sameBus(v.nodes); err != nil {
		return nil, err
	}
	v.readZones()
	hosts, zones := make([]string, len(v.nodes)), make([]string, len(v.nodes))
	for i, n := range v.nodes {
		hosts[i], _, _ = net.SplitHostPort(n.addr)
		zones[i] = v.zones[n]
	}
	plan, err := migration.PlaceInZones(hosts, zones, s.o.replicas)
	if err != nil {
		return nil, err
	}
	s.printPlacement(v, plan, hosts)
	together := slices.DeleteFunc(plan.Together(zones), func(r int) bool { return zones[r] == "" })
	if len(together) > 0 {
		s.out.sayf("Warning: %s will share an availability zone with another node of the same shard.", count(len(together), "replica"))
	}
	if err := s.confirm("Create this cluster?"); err != nil {
		return nil, err
	}
	// Somebody else may have made a cluster of them while the question stood there.
	err = v.each(v.nodes, func(n *node) error {
		if err := n.refresh(); err != nil {
			return err
		}
		return n.empty()
	})
	if err != nil {
		return nil, err
	}
	if err := s.setDurability(v); err != nil {
		return nil, err
	}
	if err := s.withoutMinimum(v.nodes, func() error { return v.form(&s.access, plan) }); err != nil {
		return nil, err
	}
	if err := v.follow(plan); err != nil {
		return nil, err
	}
	if err := v.settle(&s.access); err != nil {
		return nil, err
	}
	if err := v.awaitInSync(&s.access); err != nil {
		return nil, err
	}
	s.out.okf("The cluster of %d nodes is ready. All %d slots are covered.", len(v.nodes), slots.Count)
	return checkResult{Nodes: v.report(), Problems: []problem{}}, nil
}

// clusterIsThere looks whether one of the nodes belongs to a cluster with slots; then it waits until all of them say that it is ok.
func (s *session) clusterIsThere() (there bool, result any, err error) {
	v, err := s.namedNodes(s.args)
	if v == nil {
		return true, nil, err
	}
	defer v.close()
	for _, n := range v.alive() {
		for _, l := range n.peers {
			there = there || len(n.peers) > 1 && !l.Slots.Empty()
		}
	}
	if !there {
		// A create that was killed has left nodes with slots, each alone. One that has keys by now refuses to be reset.
		for _, n := range v.alive() {
			n.claimed = !n.Slots.Empty()
		}
		_ = s.withoutMinimum(v.filter(func(n *node) bool { return n.claimed }), v.undo)
		return false, nil, nil // whoever wants them empty says what else is wrong
	}
	if err == nil {
		err = v.settle(&s.access)
	}
	if err == nil && s.o.replicas > 0 { // it may also have ended before there were replicas
		err = errors.Join(v.adopt(v.filter(func(n *node) bool { return !n.replica() && n.Slots.Empty() })), v.settle(&s.access))
	}
	if err == nil {
		err = s.setDurability(v)
	}
	if err != nil {
		return true, nil, err
	}
	s.out.okf("The cluster of %d nodes already exists.", len(v.nodes))
	return true, checkResult{Nodes: v.report(), Problems: []problem{}}, nil
}

// emptyNodes connects to nodes that belong to no cluster yet.
func (s *session) emptyNodes(addrs []string) (*view, error) {
	v, err := s.namedNodes(addrs)
	if v == nil {
		return nil, err
	}
	errs := []error{err}
	for _, n := range v.nodes {
		if n.err == nil {
			errs = append(errs, n.empty())
		}
	}
	if err := errors.Join(errs...); err != nil {
		v.close()
		return nil, err
	}
	return v, nil
}

// namedNodes connects to nodes. If some do not answer or are there twice, the error says which, and the others are in the view.
func (s *session) namedNodes(addrs []string) (*view, error) {
	v := &view{flags: s.flags}
	for _, a := range addrs {
		addr, err := parseTarget(a)
		if err != nil {
			return nil, err
		}
		v.nodes = append(v.nodes, &node{addr: addr})
	}
	_ = v.each(v.nodes, func(n *node) error { // errors are looked at together
		asked, err := ask(s.ctx, n.addr, s.who)
		if err != nil {
			n.err = err
			return nil
		}
		*n = *asked
		return nil
	})
	errs := []error{s.restoreSettings(v)}
	seen := map[string]string{}
	for _, n := range v.nodes {
		if other, ok := seen[n.ID]; ok && n.conn != nil {
			n.err = fmt.Errorf("%s and %s are the same node, %s: list it only once. If they are separate processes with copies of one nodes.conf, stop one, delete its copy and restart it", other, n.addr, n.ID)
		}
		seen[n.ID] = n.addr
		errs = append(errs, n.err)
	}
	return v, errors.Join(errs...)
}

var errMember = errors.New("use an empty node, or first remove this one from its cluster with del-node")

// empty says why a node cannot join a cluster.
func (n *node) empty() error {
	const advice = "use an empty node, or erase this one with FLUSHALL and CLUSTER RESET"
	switch {
	case len(n.peers) > 1:
		return fmt.Errorf("%s already belongs to a cluster of %d nodes; %w", n.addr, len(n.peers), errMember)
	case n.keys > 0:
		return fmt.Errorf("%s has %s; %s", n.addr, count(n.keys, "key"), advice)
	case !n.Slots.Empty():
		return fmt.Errorf("%s already owns slots: %s; %s", n.addr, &n.Slots, advice)
	}
	return nil
}

func (s *session) printPlacement(v *view, plan migration.Placement, hosts []string) {
	var rows [][]string
	for i, p := range plan.Primaries {
		var replicas []string
		for _, r := range plan.Replicas[i] {
			replicas = append(replicas, v.nodes[r].addr)
		}
		rows = append(rows, []string{v.nodes[p].addr, share(i, len(plan.Primaries)).String(), cmp.Or(strings.Join(replicas, " "), "-")})
	}
	s.out.table("PRIMARY SLOTS REPLICAS", rows)
	if together := plan.Together(hosts); len(together) > 0 {
		s.out.sayf("Warning: %s will share a host with another node of the same shard. A failure of that host takes down both.", count(len(together), "replica"))
	}
}

// share is the i-th of n equal parts of the slots.
func share(i, n int) slots.Range {
	return slots.Range{First: slots.Slot(i * slots.Count / n), Last: slots.Slot((i+1)*slots.Count/n - 1)}
}

// form makes primaries with slots of the nodes and lets them meet. If that fails they are as empty as before.
func (v *view) form(s *access, plan migration.Placement) error {
	err := v.checkClientPorts(s)
	if err == nil {
		err = errors.Join(v.assign(plan), s.ctx.Err())
	}
	if err == nil {
		err = v.meet(s)
	}
	if err != nil {
		err = errors.Join(err, v.undo())
	}
	return err
}

// assign leaves each node its part of the slots, all of which it has had since checkClientPorts, and gives it an epoch, which nobody may do once
// nodes know each other. A primary has slots at every moment: Redis lets one that had none wait for up to five seconds before it serves.
func (v *view) assign(plan migration.Placement) error {
	keep := make([]slots.Set, len(v.nodes))
	for i, p := range plan.Primaries {
		keep[p].AddRange(share(i, len(plan.Primaries)))
	}
	for i, n := range v.nodes {
		drop := *slots.Full()
		for s := range keep[i].All() {
			drop.Remove(s)
		}
		if _, err := n.conn.Do("DEL", client.ProbeKey); err != nil {
			return err
		}
		err := n.conn.Ensure(append([]string{"CLUSTER", "DELSLOTS"}, slotWords(&drop)...), func() (bool, error) {
			err := n.refresh()
			return n.Slots == keep[i], err
		})
		if err != nil {
			return err
		}
		// A node that was in a cluster before has an epoch already; the nodes sort that out among themselves.
		if _, err := n.conn.Exchange(client.Timeout, [][]string{{"CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i + 1)}}); err != nil {
			return err
		}
	}
	return nil
}

// undo takes everything from nodes that had nothing before this run gave them slots. Others may be in use.
func (v *view) undo() error {
	return v.each(v.filter(func(n *node) bool { return n.claimed }), func(n *node) error {
		return n.conn.Retry(func() error { // DEL gets CLUSTERDOWN for good once the node has dropped slots.
			replies, err := n.conn.Send(client.Timeout, client.EncodeCommands([]string{"DEL", client.ProbeKey}, []string{"CLUSTER", "RESET", "HARD"}), 2)
			if err == nil && client.IsTemporaryReply(replies[1].Str) {
				err = n.conn.Refused(replies[1].Str)
			}
			return err
		})
	})
}

// follow makes replicas of the nodes that own nothing.
func (v *view) follow(plan migration.Placement) error {
	for i, p := range plan.Primaries {
		for _, r := range plan.Replicas[i] {
			if err := v.nodes[r].replicate(v.nodes[p].ID); err != nil {
				return err
			}
		}
	}
	return nil
}

func (n *node) replicate(primary string) error {
	_, err := n.conn.All([]string{"CLUSTER", "REPLICATE", primary})
	return err
}

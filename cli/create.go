package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

var createSubcommand = subcommand{
	name: "create", args: "HOST:PORT HOST:PORT HOST:PORT ...", least: 1, most: -1,
	summary: "Create a cluster from empty nodes",
	description: `Creates a cluster from empty nodes that were started with --cluster-enabled
yes. Slots are distributed evenly among the primaries. Where possible,
replicas are placed on other hosts than their primaries, and in other zones
if the nodes set availability-zone.

It verifies that the nodes can reach each other's client and cluster bus
ports at the addresses that they announce, and warns if this machine cannot.
It waits until every node reports cluster_state:ok and the replicas have
connected. With synchronous replication, it also waits until they are in sync.

Replication is synchronous unless the nodes set cluster-durability, or all are
caches with a maxmemory and an allkeys-* policy. The cluster stores its mode.

A cluster needs three primaries, unless the nodes set cluster-voters. Then one
primary with two replicas is enough for automatic failover, and create waits
until the fixed voters are active. A node with cluster-witness yes can replace
one of the replicas. It gets no slots and does not count for --replicas.

If the nodes set cluster-region and cluster-active-region, the primaries and
their replicas are placed in the active region. The nodes of each other region
become standbys, and there must be one for each shard.

With a profile and no address, it uses all nodes of the profile.`,
	example: "clusternode cluster create --replicas 1 \\\n" +
		"    10.0.0.1:7000 10.0.0.2:7000 10.0.0.3:7000 \\\n" +
		"    10.0.0.4:7000 10.0.0.5:7000 10.0.0.6:7000",
	options: []string{"replicas", "durability", "yes", "if-needed"},
	run:     runCreate,

	fromProfile: func(_ *topology.Access, o *options, _ []string) ([]string, error) { return o.loaded.addrs(), nil },
}

// runCreate makes the cluster in an order that lets the news travel fast: slots are owned before the nodes meet, so that their first
// words to each other carry them.
func runCreate(s *session) (any, error) {
	if mode := s.o.durability; mode != "" && mode != "sync" && mode != "async" {
		return nil, topology.Usagef("--durability must be sync or async")
	}
	if s.o.ifNeeded {
		if there, result, err := s.clusterIsThere(); there {
			return result, err
		}
	}
	v, err := s.emptyNodes(s.args, func(n *topology.Node) error { return cmp.Or(n.CheckNotFounding(s.Flags), n.Empty()) })
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := topology.SameBus(v.Nodes); err != nil {
		return nil, err
	}
	layout, err := v.Place(s.o.replicas)
	if err != nil {
		return nil, err
	}
	plan, zones := layout.Placement, layout.Zones
	s.printPlacement(v, layout)
	s.printVoterPlan(layout)
	together := slices.DeleteFunc(plan.Together(zones), func(r int) bool { return zones[r] == "" })
	if len(together) > 0 {
		s.out.sayf("Warning: %s will share an availability zone with another node of the same shard.", errtext.Count(len(together), "replica"))
	}
	if err := s.confirm("Create this cluster?"); err != nil {
		return nil, err
	}
	// Somebody else may have made a cluster of them while the question stood there.
	err = v.Each(v.Nodes, func(n *topology.Node) error {
		if err := n.Refresh(); err != nil {
			return err
		}
		return n.Empty()
	})
	if err != nil {
		return nil, err
	}
	if err := s.setDurability(v); err != nil {
		return nil, err
	}
	if err := s.withoutMinimum(v.Nodes, func() error { return v.Form(&s.Access, plan) }); err != nil {
		return nil, err
	}
	if err := v.Follow(plan); err != nil {
		return nil, err
	}
	if err := v.AddStandbys(&s.Access, layout); err != nil {
		return nil, err
	}
	if err := v.Settle(&s.Access); err != nil {
		return nil, err
	}
	if err := v.AwaitConnections(&s.Access, v.Nodes, s.out.warning); err != nil {
		return nil, fmt.Errorf("the cluster exists, but %w", err)
	}
	stored, err := v.AwaitStoredMode(&s.Access)
	if err != nil {
		return nil, err
	}
	if err := v.AwaitInSync(&s.Access); err != nil {
		return nil, err
	}
	if err := s.awaitVoters(v, layout.Voters); err != nil {
		return nil, err
	}
	s.printMode(v, stored)
	s.out.okf("The cluster of %d nodes is ready. All %d slots are covered.", len(v.Nodes), slots.Count)
	return checkResult{Nodes: v.Reports(), Problems: []topology.Problem{}}, nil
}

// clusterIsThere looks whether one of the nodes belongs to a cluster with slots; then it waits until all of them say that it is ok.
func (s *session) clusterIsThere() (there bool, result any, err error) {
	v, err := s.namedNodes(s.args)
	if v == nil {
		return true, nil, err
	}
	defer v.Close()
	for _, n := range v.Alive() {
		for _, l := range n.Peers {
			there = there || len(n.Peers) > 1 && !l.Slots.Empty()
		}
	}
	if !there {
		// A create that was killed has left nodes with slots, each alone. One that has keys by now refuses to be reset.
		for _, n := range v.Alive() {
			n.Claimed = !n.Slots.Empty()
		}
		_ = s.withoutMinimum(v.Filter(func(n *topology.Node) bool { return n.Claimed }), v.Undo)
		return false, nil, nil // whoever wants them empty says what else is wrong
	}
	if err == nil {
		err = v.Settle(&s.Access)
	}
	if err == nil && v.Regions().State == "starting" {
		err = v.AwaitRegions(&s.Access)
	}
	if err == nil && (s.o.replicas > 0 || v.Regions().On()) && !v.Autopilot().Enabled() { // it may also have ended before there were replicas
		idle := func(n *topology.Node) bool {
			return !n.Replica() && !n.Witness && n.Slots.Empty() && (s.o.replicas > 0 || n.Standby)
		}
		err = errors.Join(v.Adopt(v.Filter(idle)), v.Settle(&s.Access))
	}
	if err == nil {
		err = v.AwaitReplicas(&s.Access, v.Filter((*topology.Node).NeverSynced))
	}
	if err == nil {
		err = s.setDurability(v)
	}
	if err == nil && v.Voters().State != "on" {
		err = s.awaitVoters(v, v.WantedVoters())
	}
	if err != nil {
		return true, nil, err
	}
	s.out.okf("The cluster of %d nodes already exists.", len(v.Nodes))
	return true, checkResult{Nodes: v.Reports(), Problems: []topology.Problem{}}, nil
}

// emptyNodes connects to nodes that belong to no cluster yet.
func (s *session) emptyNodes(addrs []string, check func(*topology.Node) error) (*topology.View, error) {
	v, err := s.namedNodes(addrs)
	if v == nil {
		return nil, err
	}
	errs := []error{err}
	for _, n := range v.Nodes {
		if n.Err == nil {
			errs = append(errs, check(n))
		}
	}
	if err := errors.Join(errs...); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

// namedNodes connects to nodes. If some do not answer or are there twice, the error says which, and the others are in the view.
func (s *session) namedNodes(addrs []string) (*topology.View, error) {
	v := &topology.View{Flags: s.Flags}
	for _, a := range addrs {
		addr, err := topology.ParseTarget(a)
		if err != nil {
			return nil, err
		}
		v.Nodes = append(v.Nodes, &topology.Node{Addr: addr})
	}
	_ = v.Each(v.Nodes, func(n *topology.Node) error { // errors are looked at together
		asked, err := topology.Ask(s.Ctx, n.Addr, s.Who)
		if err != nil {
			n.Err = err
			return nil
		}
		*n = *asked
		return nil
	})
	errs := []error{s.RestoreSettings(s.settings, v)}
	seen := map[string]string{}
	for _, n := range v.Nodes {
		if other, ok := seen[n.ID]; ok && n.Conn != nil {
			n.Err = fmt.Errorf("%s and %s are the same node, %s: list it only once. If they are separate processes with copies of one nodes.conf, stop one, delete its copy and restart it", other, n.Addr, n.ID)
		}
		seen[n.ID] = n.Addr
		errs = append(errs, n.Err)
	}
	return v, errors.Join(errs...)
}

func (s *session) printPlacement(v *topology.View, layout topology.Layout) {
	labels := func(nodes []int) string {
		var list []string
		for _, i := range nodes {
			list = append(list, v.Nodes[i].Label())
		}
		return cmp.Or(strings.Join(list, " "), "-")
	}
	plan, heading := layout.Placement, "PRIMARY SLOTS REPLICAS"
	standbyRegions := slices.DeleteFunc(v.RegionNames(), func(name string) bool { return name == layout.ActiveRegion })
	hasStandbys := layout.ActiveRegion != "" && len(standbyRegions) > 0
	if hasStandbys {
		heading += " STANDBYS"
	}
	var rows [][]string
	for i, p := range plan.Primaries {
		row := []string{v.Nodes[p].Label(), topology.Share(i, len(plan.Primaries)).String(), labels(plan.Replicas[i])}
		if hasStandbys {
			row = append(row, labels(layout.Standbys[i]))
		}
		rows = append(rows, row)
	}
	s.out.table(heading, rows)
	if layout.ActiveRegion != "" {
		s.out.sayf("Region %s will be active. Standby regions: %s.", layout.ActiveRegion, cmp.Or(strings.Join(standbyRegions, ", "), "none"))
	}
	if together := plan.Together(layout.Hosts); len(together) > 0 {
		s.out.sayf("Warning: %s will share a host with another node of the same shard. A failure of that host takes down both.", errtext.Count(len(together), "replica"))
	}
}

func (s *session) printVoterPlan(layout topology.Layout) {
	for _, n := range layout.Witnesses {
		s.out.sayf("%s is a witness, which holds no data.", n.Addr)
	}
	if layout.Voters != 0 {
		s.out.sayf("%d fixed nodes will vote in failovers.", layout.Voters)
	} else if len(layout.Witnesses) > 0 {
		s.out.sayf("Warning: no node sets cluster-voters, so a witness does not vote until you run voters set 3.")
	}
}

// awaitVoters waits for the fixed voters that the nodes ask for, if any.
func (s *session) awaitVoters(v *topology.View, wanted int) error {
	if wanted == 0 {
		return nil
	}
	if err := v.AwaitVoters(&s.Access, wanted); err != nil {
		return fmt.Errorf("the cluster exists, but %w\nTo see the voters, run:%s", err, v.Command("voters"))
	}
	return nil
}

// printMode says how a new cluster replicates, and why.
func (s *session) printMode(v *topology.View, stored topology.StoredMode) {
	if stored.Mode == "" {
		return
	}
	shards := v.Filter(func(n *topology.Node) bool { return !n.Replica() && !n.Slots.Empty() })
	async := slices.DeleteFunc(slices.Clone(shards), (*topology.Node).ReplicatesSynchronously)
	why := "because cluster-durability is set"
	switch {
	case stored.Reason == "default" && len(async) == 0:
		why = "which is the default"
	case stored.Reason == "cache" && len(async) == len(shards):
		why = "because all nodes are caches with a maxmemory and an allkeys-* policy"
	}
	switch len(async) {
	case 0:
		s.out.sayf("Replication is synchronous, %s. A failover loses no acknowledged write.", why)
	case len(shards):
		s.out.sayf("Replication is asynchronous, %s. A failover can lose acknowledged writes.", why)
	default:
		s.out.sayf("Warning: %d of %d shards replicate asynchronously, because the nodes differ in cluster-durability.",
			len(async), len(shards))
	}
}

// setDurability applies --durability to all nodes, and to their configuration files. The cluster then stores the mode,
// so a restart undoes it only on a node whose own configuration has another one.
func (s *session) setDurability(v *topology.View) error {
	if s.o.durability == "" {
		return nil
	}
	var unsaved []string
	for _, n := range v.Nodes {
		before := n.Setting("cluster-durability")
		if before == s.o.durability {
			continue
		}
		if _, err := n.Conn.Do("CONFIG", "SET", "cluster-durability", s.o.durability); err != nil {
			return fmt.Errorf("cannot set cluster-durability, which needs a current release of clusternode on every node: %w", err)
		}
		if _, err := n.Conn.Do("CONFIG", "REWRITE"); err != nil && before != "auto" {
			unsaved = append(unsaved, n.Addr)
		}
	}
	if len(unsaved) > 0 {
		s.out.sayf("Warning: CONFIG REWRITE failed on %s. Put --cluster-durability %s on the command line there, "+
			"or a restart undoes the setting.", strings.Join(unsaved, ", "), s.o.durability)
	}
	return nil
}

// withoutMinimum runs f while empty nodes accept writes without replicas.
func (s *session) withoutMinimum(nodes []*topology.Node, f func() error) (err error) {
	const name = "cluster-min-in-sync-replicas"
	for _, n := range nodes {
		if value := n.Setting(name); value != "" && value != "0" {
			if err := s.settings.Record(n.Conn, n.Conn.RunID, topology.SettingChange{Name: name, Original: value, Temporary: "0"}); err != nil {
				s.out.warning(err.Error())
			}
			if _, err := n.Conn.Do("CONFIG", "SET", name, "0"); err != nil {
				return err
			}
			defer func() {
				if _, failed := n.Conn.Do("CONFIG", "SET", name, value); failed != nil {
					err = errors.Join(err, fmt.Errorf("cannot restore a setting; run CONFIG SET %s %s on %s: %w", name, value, n.Addr, failed))
					return
				}
				s.settings.Forget(n.Conn.RunID, name)
			}()
		}
	}
	return f()
}

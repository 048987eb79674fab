package topology

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/internal/region"
	"clusternode/resp"
)

// regionPoll is the interval at which a change of the regions is observed.
const regionPoll = 100 * time.Millisecond

// IsRegionName reports whether a word can name a region.
func IsRegionName(word string) bool { return word != "" && region.ValidName(word) }

// checkSupport names the reachable nodes that do not know CLUSTER REGION.
func (v *View) checkSupport() error {
	older := v.Filter(func(n *Node) bool {
		if n.Conn == nil || n.Regions.State != "" {
			return false
		}
		_, err := n.Conn.Do("CLUSTER", "REGION")
		return strings.Contains(strings.ToLower(client.ErrorReply(err)), "unknown subcommand")
	})
	if len(older) == 0 {
		return nil
	}
	return fmt.Errorf("regions need a current release of clusternode on every node. Upgrade %s", names(older))
}

// CheckRegion returns an error unless the nodes support regions, and one of them is in this region.
func (v *View) CheckRegion(name string) error {
	if err := v.checkSupport(); err != nil {
		return err
	}
	for _, n := range v.Alive() {
		if n.Regions.State != "" && n.Regions.Members == nil { // The error says which permission is missing.
			if _, err := n.Conn.Do("CLUSTER", "REGION"); err != nil {
				return err
			}
		}
	}
	switch known := v.RegionNames(); {
	case len(known) == 0:
		return errors.New("no node has a region. Set cluster-region on every node (see docs/operate/regions.md)")
	case !slices.Contains(known, name):
		return fmt.Errorf("unknown region %q. The regions are: %s", name, strings.Join(known, ", "))
	}
	return nil
}

// ErrNoActiveRegion is the error of a change that needs the mode to be on.
func (v *View) ErrNoActiveRegion() error {
	return errors.New("the cluster has no active region, so no node is a standby. To name one, run:" + v.Command("region", "switch", "NAME"))
}

// bestInformed returns the node that has the newest cluster document, preferably the leader of the voters.
func bestInformed(nodes []*Node) *Node {
	rank := func(n *Node) int {
		switch {
		case n.rolledBack:
			return 0
		case n.Voters.Leader == n.ID:
			return 2
		}
		return 1
	}
	return slices.MaxFunc(nodes, func(a, b *Node) int {
		return cmp.Or(cmp.Compare(a.Regions.Promotions, b.Regions.Promotions), a.Voters.Compare(b.Voters), cmp.Compare(rank(a), rank(b)))
	})
}

// callRegion repeats a subcommand of CLUSTER REGION while the node reports that it is in progress, for about limit.
func (n *Node) callRegion(s *Access, limit time.Duration, args ...string) (resp.Value, error) {
	deadline, noted := time.Now().Add(limit), ""
	for {
		reply, err := n.Conn.DoWithin(2*client.Timeout, append([]string{"CLUSTER", "REGION"}, args...)...) // The node waits for 10 seconds.
		waitsFor, pending := strings.CutPrefix(client.ErrorReply(err), region.PendingPrefix)
		if !pending || time.Now().After(deadline) || !s.Sleep(PollEvery) {
			return reply, err
		}
		if waitsFor != noted {
			noted = waitsFor
			s.notef("Waiting for %s.", waitsFor)
		}
	}
}

// changeRegions commits a change, and waits until the nodes that the voters reach know of it.
func (v *View) changeRegions(s *Access, limit time.Duration, known func(*Regions) bool, args ...string) error {
	if _, err := bestInformed(v.Alive()).callRegion(s, limit, args...); err != nil {
		return err
	}
	nodes := v.Filter(func(n *Node) bool { return n.Conn != nil && !n.Standby })
	return s.Await(SettleLimit, func() error {
		v.revisit(s, nodes)
		for _, n := range nodes {
			if n.Conn != nil && !known(&n.Regions) {
				return fmt.Errorf("the change is committed, but %s does not know of it yet", n.Addr)
			}
		}
		return nil
	})
}

// DetachRegion lets slot migrations go on without a standby region or, if detached is false, wait for it again.
func (v *View) DetachRegion(s *Access, name string, detached bool, limit time.Duration) error {
	action := "ATTACH"
	if detached {
		action = "DETACH"
	}
	return v.changeRegions(s, limit, func(r *Regions) bool { return slices.Contains(r.Detached, name) == detached }, action, name)
}

// StopRegions makes the standbys ordinary replicas.
func (v *View) StopRegions(s *Access, limit time.Duration) error {
	return v.changeRegions(s, limit, func(r *Regions) bool { return r.State == "" || r.State == region.StateOff }, "OFF")
}

// RegionRisks describes what a region lacks for being the active one.
func (v *View) RegionRisks(name string) (risks []string) {
	nodes := v.reachableIn(name)
	if len(nodes) == 0 {
		return nil
	}
	if wanted := max(v.WantedVoters(), 3); len(nodes) < wanted {
		risks = append(risks, fmt.Sprintf("Region %s has %s for %d voters. With fewer than 3, the loss of one voter stops the cluster. Add nodes or witnesses there.",
			name, errtext.Count(len(nodes), "reachable node"), wanted))
	}
	var replicas []int // of each shard, once its primary is in the region
	for _, p := range v.currentOwners() {
		members := v.Filter(func(n *Node) bool { return slices.Contains(nodes, n) && (n == p || n.Primary == p.ID) })
		if len(members) > 0 {
			replicas = append(replicas, len(members)-1)
		}
	}
	below := func(least int) int {
		return len(slices.DeleteFunc(slices.Clone(replicas), func(n int) bool { return n >= least }))
	}
	if count := below(1); count > 0 {
		risks = append(risks, fmt.Sprintf("%s will have no replica in region %s, and so no automatic failover.", errtext.Count(count, "shard"), name))
	}
	settings := nodes[0].settings([]string{"cluster-min-in-sync-replicas", "min-replicas-to-write"})
	if !nodes[0].Synchronous {
		delete(settings, "cluster-min-in-sync-replicas")
	}
	for _, directive := range []string{"cluster-min-in-sync-replicas", "min-replicas-to-write"} {
		least, _ := strconv.Atoi(settings[directive]) // 0 if it is missing
		if count := below(least); count > 0 {
			risks = append(risks, fmt.Sprintf("%s will refuse writes, because %s is %d and standbys do not count. Add replicas in region %s, or lower that setting.",
				errtext.Count(count, "shard"), directive, least, name))
		}
	}
	return risks
}

// unserved says why the reachable nodes of a region do not serve all slots as the active region yet, or returns nil.
func (v *View) unserved(name string) error {
	nodes := v.reachableIn(name)
	if len(nodes) == 0 {
		return fmt.Errorf("no node of region %s answers", name)
	}
	for _, n := range nodes {
		switch r := &n.Regions; {
		case r.WaitsFor != "":
			return fmt.Errorf("%s waits for %s", n.Addr, r.WaitsFor)
		case r.State != region.StateOn || r.Active != name:
			return fmt.Errorf("%s does not report region %s as the active one yet", n.Addr, name)
		}
		for i := range n.Peers {
			l := &n.Peers[i]
			owner := slices.IndexFunc(nodes, func(o *Node) bool { return o.ID == l.ID })
			if !l.Slots.Empty() && (owner < 0 || nodes[owner].Slots != l.Slots) {
				return fmt.Errorf("%s still lists %s as the primary of slots %s", n.Addr, v.NameOf(l.ID), Abridged(l.Slots.String()))
			}
		}
	}
	return v.Each(nodes, (*Node).Up)
}

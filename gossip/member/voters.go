package member

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"clusternode/cluster"
	"clusternode/internal/observe/health"
	"clusternode/slots"
)

// CheckWitness returns an error if the node is a witness and has loaded keys. filled are their slots.
func (b *Member) CheckWitness(filled *slots.Set) error {
	if b.witness && !filled.Empty() {
		return errors.New("cluster-witness is yes, but the data files have keys: move them out of dir, or start the node without the directive")
	}
	return nil
}

// Voting is what one view says about the voters, and about the nodes and zones that are single points of failure.
type Voting struct {
	cluster.Voters
	view          *cluster.View
	layout        *health.Layout
	criticalNodes []string
	criticalZones []string
	backlog       func() health.Backlog
	nodeAddresses func() string // cached, because every INFO has it
}

// Voting describes the current view. The result is shared, and must not be changed.
func (b *Member) Voting() *Voting {
	v := b.node.View()
	if known := b.voting.Load(); known != nil && known.view == v {
		return known
	}
	s := &Voting{Voters: v.Voters(), view: v, layout: layoutOf(v), backlog: b.backlog}
	s.nodeAddresses = sync.OnceValue(s.listNodeAddresses)
	for _, r := range s.layout.Risks() {
		if r.Zone != "" {
			s.criticalZones = append(s.criticalZones, r.Zone)
		} else {
			s.criticalNodes = append(s.criticalNodes, r.Node)
		}
	}
	b.voting.Store(s)
	return s
}

// layoutOf describes the cluster as CLUSTER NODES and CLUSTER SHARDS do. The standbys of other regions thus have no zone.
func layoutOf(v *cluster.View) *health.Layout {
	voters := v.Voters()
	l := &health.Layout{
		Fixed: voters.State != "off", Changing: voters.State != "off" && voters.State != "on", Wanted: voters.Wanted, WaitsFor: voters.WaitsFor,
		Voters: voters.IDs, Former: voters.Former, Abstaining: voters.Abstaining,
	}
	regions, pilot := v.Regions(), v.Autopilot().State
	l.Regions = health.Regions{
		State: regions.State, Active: regions.Active, Next: regions.Next, Promoted: regions.Promoted, Detached: regions.Detached,
		WaitsFor: regions.WaitsFor, Piloted: pilot != "off" && pilot != "observing" && pilot != "paused",
	}
	zones, owns := map[string]string{}, map[string]bool{}
	for _, shard := range v.Shards(cluster.Entrance{}) {
		for _, n := range shard.Nodes {
			zones[n.ID] = n.Zone
		}
	}
	for _, r := range v.Slots(cluster.Entrance{}) {
		owns[r.Nodes[0].ID] = true
	}
	durability, mates := v.Durability(), append(v.ShardMates(), v.MyID())
	for line := range strings.Lines(string(v.AppendNodes(nil, cluster.Entrance{}))) {
		fields := strings.SplitN(line, " ", 5)
		id, flags := fields[0], strings.Split(fields[2], ",")
		if slices.Contains(flags, "handshake") {
			continue
		}
		address, _, _ := strings.Cut(fields[1], "@")
		outOfSync := durability.Mode == "sync" && slices.Contains(mates, id) && !slices.Contains(durability.Replicas, id)
		place := regions.Member(id)
		l.Members = append(l.Members, health.Member{
			ID: id, Address: address, Zone: zones[id], Primary: strings.TrimPrefix(fields[3], "-"), OwnsSlots: owns[id],
			Up:         !slices.Contains(flags, "fail") && !slices.Contains(flags, "fail?"),
			Promotable: !slices.Contains(flags, "nofailover") && !outOfSync, Witness: slices.Contains(voters.Witnesses, id),
			Region: place.Region, Standby: place.Standby, Synced: place.Synced,
		})
	}
	return l
}

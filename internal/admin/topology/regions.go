package topology

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/region"
	"clusternode/resp"
)

// UnknownLag is the lag of a node that has not measured one.
const UnknownLag = region.UnknownLag

// Regions is what a node reports about the regions of its cluster. It is the zero value on Redis, on a release without
// regions, and in a cluster whose nodes have none.
type Regions struct {
	State      string   `json:"state"` // off, starting, on, switching or promoting
	Active     string   `json:"active,omitempty"`
	Next       string   `json:"next,omitempty"`    // the target of a switch
	Leaving    string   `json:"leaving,omitempty"` // the source of a switch
	Promotions int64    `json:"promotions"`
	Promoted   string   `json:"promoted,omitempty"` // the region of the last promotion
	Detached   []string `json:"detached,omitempty"`
	WaitsFor   string   `json:"waits_for,omitempty"`

	// DeletionWaitsFor is set while this primary keeps the keys of migrated slots for a standby that does not respond.
	DeletionWaitsFor string `json:"-"`
	// Members has every node by its ID. It is nil unless the user may run CLUSTER REGION.
	Members map[string]RegionMember `json:"-"`

	lag  *time.Duration // nil if it is unknown
	byID Names          // cluster_region_nodes, which needs no permission for CLUSTER REGION
}

// RegionMember is a node in the reply of CLUSTER REGION.
type RegionMember struct {
	Region string
	// Synced means that it is a replica that responds, receives its primary's stream and has a complete copy.
	Synced bool
}

// On reports whether the cluster has an active region.
func (r *Regions) On() bool { return r.Active != "" }

// Switching reports whether a switch is in progress.
func (r *Regions) Switching() bool { return r.Next != "" }

// Promoting reports whether a promotion has not reached every shard.
func (r *Regions) Promoting() bool { return r.State == region.StatePromoting }

// Target is the region in which the primaries belong.
func (r *Regions) Target() string { return cmp.Or(r.Next, r.Active) }

// Standby reports whether the nodes of a region are standbys.
func (r *Regions) Standby(name string) bool {
	d := region.Document{Active: r.Active, Next: r.Next, Leaving: r.Leaving}
	return d.Standby(name)
}

// parseRegions reads the fields of CLUSTER REGION. field returns a list with commas between its elements.
func parseRegions(field func(name string) string) Regions {
	r := Regions{
		State: field("state"), Active: field("active"), Next: field("next"), Leaving: field("leaving"), Promoted: field("promoted"),
		WaitsFor: field("waits-for"), DeletionWaitsFor: field("deletion-waits-for"),
	}
	r.Promotions, _ = strconv.ParseInt(field("promotions"), 10, 64) // 0 if it is missing
	if detached := field("detached"); detached != "" {
		r.Detached = strings.Split(detached, ",")
	}
	if lag := parseLag(field("lag-ms")); lag != UnknownLag {
		r.lag = &lag
	}
	return r
}

// parseLag reads a number of milliseconds.
func parseLag(text string) time.Duration {
	ms, err := strconv.ParseInt(text, 10, 42) // more would overflow a Duration
	if err != nil || ms < 0 {
		return UnknownLag
	}
	return time.Duration(ms) * time.Millisecond
}

// regionsInInfo maps the fields of CLUSTER REGION to those of INFO cluster, if they are not named cluster_region_FIELD.
var regionsInInfo = map[string]string{
	"waits-for": "cluster_region_waiting_for", "deletion-waits-for": "cluster_region_deletion_waiting_for", "lag-ms": "cluster_region_lag_ms",
}

// readRegionsOfInfo reads INFO cluster, which a user without admin commands may run too.
func (n *Node) readRegionsOfInfo(info string) {
	_, info, _ = strings.Cut(info, "# Cluster\r\n")
	n.Regions = parseRegions(func(name string) string {
		return client.InfoField(info, cmp.Or(regionsInInfo[name], "cluster_region_"+name))
	})
	n.Region = client.InfoField(info, "cluster_region")
	n.Regions.byID = Names(client.InfoField(info, "cluster_region_nodes"))
	n.Standby = n.Regions.Standby(n.Region)
}

// ReadRegions sets the fields that come from CLUSTER REGION. It ignores an error reply.
func (n *Node) ReadRegions(reply resp.Value) {
	members := client.Field(reply, "nodes").Elems
	if len(members) == 0 {
		return
	}
	n.Regions = parseRegions(fieldsOf(reply))
	n.Regions.Members = make(map[string]RegionMember, len(members))
	for _, m := range members {
		n.Regions.Members[client.FieldOf(m, "id")] = RegionMember{
			Region: client.FieldOf(m, "region"), Synced: client.IntegerOf(client.Field(m, "synchronized")) == 1,
		}
	}
	n.Region = client.FieldOf(reply, "region")
	n.Standby = n.Regions.Standby(n.Region)
}

// askRegions runs CLUSTER REGION. A refusal is no error.
func (n *Node) askRegions() error {
	reply, err := n.Conn.Do("CLUSTER", "REGION")
	if err != nil && client.ErrorReply(err) == "" {
		return err
	}
	n.ReadRegions(reply)
	return nil
}

// Lag is how far a replica is behind a primary in another region, by its own measurement, or UnknownLag.
func (n *Node) Lag() time.Duration {
	if n.Regions.lag == nil {
		return UnknownLag
	}
	return *n.Regions.lag
}

// Regions returns the newest account of the regions that a node has given. Its State is never empty.
func (v *View) Regions() *Regions {
	told := v.Filter(func(n *Node) bool { return n.Conn != nil && n.Regions.State != "" })
	if len(told) == 0 {
		return &Regions{State: region.StateOff}
	}
	leads := func(n *Node) int {
		if n.Voters.Leader == n.ID {
			return 1
		}
		return 0
	}
	newest := slices.MaxFunc(told, func(a, b *Node) int {
		return cmp.Or(cmp.Compare(a.Regions.Promotions, b.Regions.Promotions), a.Voters.Compare(b.Voters), cmp.Compare(leads(a), leads(b)))
	})
	r := newest.Regions
	return &r
}

// MarkRegions sets Region of the nodes that do not tell, by what the others say, and Standby of all by the newest account.
func (v *View) MarkRegions() {
	newest, alive := v.Regions(), v.Alive()
	for _, n := range v.Nodes {
		for i := 0; i < len(alive) && n.Region == ""; i++ {
			n.Region = cmp.Or(alive[i].Regions.Members[n.ID].Region, alive[i].Regions.byID.Of(n.ID))
		}
		known := n.Region != "" || n.Conn != nil && n.Regions.State != "" || newest.Members != nil
		n.Standby = known && newest.Standby(n.Region)
	}
}

// standbysFirst orders a standby before another node, so that slices.MaxFunc prefers the other one.
func standbysFirst(a, b *Node) int {
	switch {
	case a.Standby == b.Standby:
		return 0
	case a.Standby:
		return -1
	}
	return 1
}

// RegionNames returns the regions of the nodes, sorted.
func (v *View) RegionNames() (names []string) {
	for _, n := range v.Nodes {
		if n.Region != "" {
			names = append(names, n.Region)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// InRegion returns the nodes of a region, including those that do not answer.
func (v *View) InRegion(name string) []*Node {
	return v.Filter(func(n *Node) bool { return n.Region == name })
}

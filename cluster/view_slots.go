package cluster

import "clusternode/slots"

// SlotRange is one entry of CLUSTER SLOTS.
type SlotRange struct {
	slots.Range
	Nodes []SlotNode // the primary first, then the replicas that have data and have not failed, except the standbys of other regions
}

// SlotNode is a node in an entry of CLUSTER SLOTS.
type SlotNode struct {
	Host string // the preferred endpoint
	Null bool   // the host is replied as null (unknown-endpoint)
	Port int
	ID   string
	Meta []string // further endpoints and the availability zone: name, value, ...
}

// Slots is CLUSTER SLOTS.
func (v *View) Slots(by Entrance) []SlotRange {
	replicas := make([][]int, len(v.nodes))
	for i := range v.nodes {
		if n := &v.nodes[i]; !n.isPrimary() && n.primaryIs >= 0 && !n.fail && !n.diverged && n.pulse.hasData() && !v.regions.Distant(n.id) {
			replicas[n.primaryIs] = append(replicas[n.primaryIs], i)
		}
	}
	var out []SlotRange
	for r, o := range v.Table.Owned() {
		e := SlotRange{Range: r, Nodes: []SlotNode{v.slotNode(int(o)-1, by)}}
		for _, i := range replicas[o-1] {
			e.Nodes = append(e.Nodes, v.slotNode(i, by))
		}
		out = append(out, e)
	}
	return out
}

func (v *View) slotNode(i int, by Entrance) SlotNode {
	n, preferred := v.at(&v.nodes[i], by)
	out := SlotNode{Host: n.endpointHost(preferred), Null: preferred == EndpointUnknown, Port: n.clientPort(by.TLS), ID: n.id}
	if preferred != EndpointIP {
		out.Meta = append(out.Meta, "ip", n.host)
	}
	if preferred != EndpointHostname && n.hostname != "" {
		out.Meta = append(out.Meta, "hostname", n.hostname)
	}
	if n.zone != "" {
		out.Meta = append(out.Meta, "availability-zone", n.zone)
	}
	return out
}

// ShardSlots are the slots of this node, or of the primary that it replicates.
func (v *View) ShardSlots() []slots.Range {
	n := &v.nodes[v.self]
	if !n.isPrimary() {
		if n.primaryIs < 0 {
			return nil
		}
		n = &v.nodes[n.primaryIs]
	}
	return n.ranges
}

// Shard is one entry of CLUSTER SHARDS.
type Shard struct {
	Slots []slots.Range
	Nodes []ShardNode
}

// ShardNode is a node in an entry of CLUSTER SHARDS.
type ShardNode struct {
	ID            string
	Port, TLSPort int // 0: none
	IP, Hostname  string
	Endpoint      string
	EndpointNull  bool // the preferred type is unknown-endpoint, so Endpoint is empty
	Role          string
	Health        string
	Offset        int64  // replication offset
	Zone          string // availability-zone
}

// Shards is CLUSTER SHARDS: the nodes by shard id. Clients read from the replicas in it, so it leaves out the standbys of
// other regions.
func (v *View) Shards(by Entrance) []Shard {
	at := map[string]int{}
	var out []Shard
	for i := range v.nodes {
		n := &v.nodes[i]
		if !n.isPrimary() && v.regions.Distant(n.id) {
			continue
		}
		shard, known := at[n.shard]
		if !known || n.shard == "" {
			shard = len(out)
			at[n.shard] = shard
			out = append(out, Shard{})
		}
		s := &out[shard]
		if n.isPrimary() && len(n.ranges) > 0 {
			s.Slots = append(s.Slots, n.ranges...)
		}
		s.Nodes = append(s.Nodes, v.shardNode(n, by))
	}
	return out
}

func (v *View) shardNode(n *viewNode, by Entrance) ShardNode {
	n, preferred := v.at(n, by)
	out := ShardNode{
		ID: n.id, Port: n.port, TLSPort: n.tlsPort, IP: n.host, Hostname: n.hostname,
		Endpoint: n.endpointHost(preferred), EndpointNull: preferred == EndpointUnknown,
		Role: "master", Health: "online", Offset: n.pulse.offset.Load(), Zone: n.zone,
	}
	if !n.isPrimary() {
		out.Role = "replica"
		if !n.pulse.hasData() || n.diverged { // it needs a full resynchronization
			out.Health = "loading"
		}
	}
	if n.fail {
		out.Health = "fail"
	}
	return out
}

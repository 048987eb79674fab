package cluster

import "clusternode/internal/commit"

// Durability describes the replication mode of a node's shard.
type Durability struct {
	// Mode is async, starting, sync or stopping. Acknowledged writes are guaranteed only with sync.
	Mode string
	// Replicas are the IDs of the in-sync replicas.
	Replicas []string
	// Restarted counts those of them that have restarted since they joined the set, and are about to be removed.
	Restarted int
	// Member reports whether this node is in the set, since it last started.
	Member bool
	// Receipts reports whether this replica may acknowledge writes before it has applied them. After publishing a view
	// that ends this, call SetData before the next message is handled.
	Receipts bool
	// LastCopy reports whether this primary has had in-sync replicas, and is about to commit writes without any.
	LastCopy bool
	// WaitsFor is what keeps a primary from serving or from changing its mode, or "".
	WaitsFor string
	// Name identifies this run of the node in the replication handshake.
	Name string
	// Stored is the same in the whole cluster.
	Stored StoredMode
}

// Async reports whether synchronous replication is neither in effect nor requested.
func (d *Durability) Async() bool { return d.Mode == "async" }

// Wanted reports whether synchronous replication is in effect or about to be.
func (d *Durability) Wanted() bool { return d.Mode == "sync" || d.Mode == "starting" }

// Durability returns the replication mode of this node's shard. The result must not be changed.
func (v *View) Durability() *Durability { return &v.durability }

// CommitRule returns what a write to this node needs to be committed.
func (v *View) CommitRule() commit.Rule { return v.rule }

func (is *inSyncSet) viewDurability(v *View) {
	is.rule = is.commitRule()
	s, primary := is.shardSync(), is.self.rec.Primary
	d := Durability{Mode: "async", Member: s.members.has(is.incarnation()), Name: is.incarnation().name()}
	if is.self.primary() {
		primary, d.WaitsFor = is.self.id, is.waitsFor
		d.LastCopy = s.lostReplicas()
	}
	switch {
	case s.on() && (!is.self.primary() || is.promised || is.rule.Unconfirmed):
		d.Mode = "sync"
	case s.pending && !s.on():
		d.Mode = "stopping"
	case s.on() || is.wantsSync():
		d.Mode = "starting"
	}
	for _, i := range withoutID(s.members.all(), primary) {
		d.Replicas = append(d.Replicas, i.id)
		if n := is.nodes[i.id]; n != nil && n.incarnation() != i {
			d.Restarted++
		}
	}
	d.Stored = verdictNames[is.self.rec.mode.verdict]
	is.receipts = is.allowsReceipts()
	d.Receipts = is.receipts
	v.durability, v.rule = d, is.rule
}

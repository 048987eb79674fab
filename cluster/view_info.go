package cluster

import (
	"strconv"
	"sync/atomic"
)

// counters count messages; the machine writes, views read.
type counters struct {
	sent, received [kinds]atomic.Int64
	leaps          atomic.Int64 // records with a configEpoch that cannot be
}

// LinkStats is what the links count themselves. They carry what clients publish
// past the machine.
type LinkStats struct {
	Overflows                                                            int64 // links closed because of cluster-link-sendbuf-limit
	Foreign                                                              int64 // connections of those who are no node of this cluster
	Hostile                                                              int64 // messages that were forged or malformed
	PublishSent, PublishReceived, ShardPublishSent, ShardPublishReceived int64

	Authentication string // see gossip.Node.Authentication; "" if there is no bus
	OtherSecret    int64  // links that do not use cluster-secret in both directions
}

// AppendInfo appends the text of CLUSTER INFO.
func (v *View) AppendInfo(b []byte, links LinkStats) []byte {
	ok, pfail, fail := v.slotHealth()
	number := func(name string, n int64) {
		b = append(b, name...)
		b = append(b, ':')
		b = strconv.AppendInt(b, n, 10)
		b = append(b, "\r\n"...)
	}
	if v.ok {
		b = append(b, "cluster_state:ok\r\n"...)
	} else {
		b = append(b, "cluster_state:fail\r\n"...)
	}
	number("cluster_slots_assigned", int64(v.Table.Assigned()))
	number("cluster_slots_ok", ok)
	number("cluster_slots_pfail", pfail)
	number("cluster_slots_fail", fail)
	number("cluster_known_nodes", int64(v.KnownNodes()))
	number("cluster_size", int64(v.size))
	number("cluster_current_epoch", int64(v.currentEpoch))
	number("cluster_my_epoch", int64(v.nodes[v.self].epoch))
	if self := &v.nodes[v.self]; self.pinning > 0 {
		number("cluster_pinned_from", int64(self.pinning))
		number("cluster_pinned_databases", int64(self.extraDatabases+1-int(self.pinning)))
	}
	for _, way := range []struct {
		name           string
		count          *[kinds]atomic.Int64
		publish, shard int64
	}{
		{"sent", &v.counters.sent, links.PublishSent, links.ShardPublishSent},
		{"received", &v.counters.received, links.PublishReceived, links.ShardPublishReceived},
	} {
		total := int64(0)
		for k, name := range kindNames {
			if n := way.count[k].Load(); n > 0 && name != "" {
				number("cluster_stats_messages_"+name+"_"+way.name, n)
				total += n
			}
		}
		if way.publish > 0 {
			number("cluster_stats_messages_publish_"+way.name, way.publish)
		}
		if way.shard > 0 {
			number("cluster_stats_messages_publishshard_"+way.name, way.shard)
		}
		number("cluster_stats_messages_"+way.name, total+way.publish+way.shard)
	}
	number("total_cluster_links_buffer_limit_exceeded", links.Overflows)
	for _, refused := range []struct {
		what string
		many int64
	}{{"connections", links.Foreign}, {"messages", links.Hostile}, {"epochs", v.counters.leaps.Load()}} {
		if refused.many > 0 { // Redis has no such fields
			number("total_cluster_refused_"+refused.what, refused.many)
		}
	}
	if links.Authentication != "" {
		b = append(b, "cluster_bus_authentication:"+links.Authentication+"\r\n"...)
		number("cluster_bus_links_other_secret", links.OtherSecret)
		number("cluster_voters", int64(len(v.voters.IDs)))
		number("cluster_voters_reachable", int64(v.voters.Reachable))
		number("cluster_quorum", int64(v.voters.Quorum))
	}
	return b
}

// slotHealth counts bound slots by the state of their owner.
func (v *View) slotHealth() (ok, pfail, fail int64) {
	for i := range v.nodes {
		n := &v.nodes[i]
		for _, r := range n.ranges {
			switch {
			case n.fail:
				fail += int64(r.Len())
			case n.pfail:
				pfail += int64(r.Len())
			default:
				ok += int64(r.Len())
			}
		}
	}
	return ok, pfail, fail
}

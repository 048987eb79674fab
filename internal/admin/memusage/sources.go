package memusage

import (
	"fmt"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// chooseSources returns the primary of each shard, or else its most recent replica that has the shard's data.
func chooseSources(v *topology.View, surveys map[*topology.Node]*survey) (sources []*topology.Node, notes []string) {
	for _, n := range v.Nodes {
		if n.Replica() || n.Witness {
			continue
		}
		if surveys[n].answers() {
			sources = append(sources, n)
			continue
		}
		if n.Slots.Empty() {
			continue
		}
		var best *survey
		var rejections []string
		for _, replica := range v.ReplicasOf(n.ID) {
			s := surveys[replica]
			switch {
			case !s.answers():
			case s.unfitReason() != "":
				rejections = append(rejections, fmt.Sprintf("The replica %s was not read in place of its primary %s, because it %s.", replica.Addr, n.Addr, s.unfitReason()))
			case best == nil || s.offset() > best.offset():
				best = s
			}
		}
		if best == nil {
			notes = append(notes, rejections...)
			continue
		}
		sources = append(sources, best.node)
		notes = append(notes, fmt.Sprintf("The replica %s was read in place of its primary %s. Its replication link %s.", best.node.Addr, n.Addr, best.describeLink()))
	}
	return sources, notes
}

func (s *survey) answers() bool { return s.node.Conn != nil && s.err == nil }

func (s *survey) offset() int64 { return client.InfoNumber(s.info, "slave_repl_offset") }

func (s *survey) linked() bool { return client.InfoField(s.info, "master_link_status") == "up" }

// linkDownSeconds is negative if a replica's link has never been up.
func (s *survey) linkDownSeconds() int64 {
	return client.InfoNumber(s.info, "master_link_down_since_seconds")
}

// unfitReason says why a replica's keys may not be those of its shard, or returns "".
func (s *survey) unfitReason() string {
	// A member of the in-sync set has the shard's data even after a restart.
	inSync := client.InfoField(s.info, "in_sync_member") == "1"
	switch {
	case s.linked():
		return ""
	case s.linkDownSeconds() < 0 && !inSync:
		return "has not synchronized since it started"
	case len(s.keysByDatabase()) == 0:
		return "has no keys"
	}
	return ""
}

func (s *survey) describeLink() string {
	switch {
	case s.linked():
		return "is up"
	case s.linkDownSeconds() < 0:
		return "has been down since it started"
	}
	return fmt.Sprintf("has been down for %v", time.Duration(s.linkDownSeconds())*time.Second)
}

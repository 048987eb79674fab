package topology

import (
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
)

func (n *Node) ReplicationInfo() string { return n.infoSection("replication") }

// OutOfSync reports whether a node of a synchronous shard is not a member of its in-sync set.
func OutOfSync(info string) bool { return client.InfoField(info, "in_sync_member") == "0" }

// DurabilityReport describes a shard with synchronous replication in JSON.
type DurabilityReport struct {
	Primary        string   `json:"primary"`
	Mode           string   `json:"mode"`
	InSyncReplicas []string `json:"in_sync_replicas"`
	CommitLagBytes int64    `json:"commit_lag_bytes"`
	WaitingFor     string   `json:"waiting_for,omitempty"`
}

// Durability describes the shards that use synchronous replication, or are about to.
func (v *View) Durability() (shards []DurabilityReport) {
	for _, n := range v.Primaries() {
		if !n.Synchronous || v.Spare(n) {
			continue
		}
		info := n.ReplicationInfo()
		if mode := client.InfoField(info, "cluster_durability"); mode != "" {
			ids := strings.FieldsFunc(client.InfoField(info, "in_sync_replica_ids"), func(r rune) bool { return r == ',' })
			shards = append(shards, DurabilityReport{n.ID, mode, ids, client.InfoNumber(info, "commit_lag_bytes"), client.InfoField(info, "in_sync_waiting_for")})
		}
	}
	return shards
}

// DurabilityWarnings reports the asynchronous shards of a cluster that has synchronous ones.
func (v *View) DurabilityWarnings(shards []DurabilityReport) (warnings []Problem) {
	synchronous := map[string]bool{}
	for _, shard := range shards {
		synchronous[shard.Primary] = true
	}
	for _, n := range v.Primaries() {
		if len(shards) > 0 && !synchronous[n.ID] && !n.Slots.Empty() && n.ReplicationInfo() != "" {
			warnings = append(warnings, Problem{kindDurability, n.Addr + " replicates asynchronously, unlike other shards. To change that, run:" +
				v.SettingCommand("cluster-durability", "sync")})
		}
	}
	return warnings
}

// Setting is the value of a directive, or "" if the node does not tell.
func (n *Node) Setting(name string) string {
	value, _ := n.Conn.ConfigValue(name) // the next command reports a lost connection
	return value
}

// AwaitInSync waits until the nodes of synchronous shards are members of their sets.
func (v *View) AwaitInSync(s *Access) error {
	return s.Await(SettleLimit, func() error {
		return v.Each(v.Alive(), func(n *Node) error {
			if n.Region != "" && client.InfoField(n.infoSection("cluster"), "cluster_region_standby") == "1" { // it never joins
				return nil
			}
			if info := n.ReplicationInfo(); OutOfSync(info) || client.InfoField(info, "cluster_durability") == "starting" {
				return fmt.Errorf("%s is not in the in-sync set of its shard yet. For details, run:%s", n.Addr, v.Command("check"))
			}
			return nil
		})
	})
}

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

// ReplicatesSynchronously asks the node whether its shard is synchronous, or about to be.
func (n *Node) ReplicatesSynchronously() bool {
	return client.InfoField(n.ReplicationInfo(), "cluster_durability") != ""
}

// WantsSync reports whether the node asks for synchronous replication, by its directive or its cluster's stored mode.
// A node that has not heard of that mode yet counts too.
func (n *Node) WantsSync() bool {
	directive := n.Setting("cluster-durability")
	return directive == "sync" || directive == "auto" && n.storedMode().Mode != "async"
}

// StoredMode is what cluster-durability auto means in a cluster. It is empty for a server that stores no mode.
type StoredMode struct{ Mode, Reason string }

func (n *Node) storedMode() StoredMode {
	const field = "cluster_stored_durability"
	info := n.infoSection("cluster")
	return StoredMode{client.InfoField(info, field), client.InfoField(info, field+"_reason")}
}

// StoresNoMode reports whether the node is Redis, Valkey or a release before 0.7.0.
func (n *Node) StoresNoMode() bool { return n.storedMode().Mode == "" }

// AwaitStoredMode waits until the nodes of a new cluster agree on its mode. It returns at once if one stores none.
func (v *View) AwaitStoredMode(s *Access) (stored StoredMode, err error) {
	err = s.Await(SettleLimit, func() (err error) {
		for i, n := range v.Alive() {
			own := n.storedMode()
			if i == 0 || own.Mode == "" {
				stored = own
			}
			if own.Mode == "" {
				return nil
			}
			if own.Mode == "none" || own != stored {
				err = fmt.Errorf("%s has not stored the cluster's cluster-durability yet", n.Addr)
			}
		}
		return err
	})
	return stored, err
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

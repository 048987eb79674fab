package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
)

func (n *node) replicationInfo() string { return n.infoSection("replication") }

// outOfSync reports whether a node of a synchronous shard is not a member of its in-sync set.
func outOfSync(info string) bool { return client.InfoField(info, "in_sync_member") == "0" }

// durabilityReport describes a shard with synchronous replication in JSON.
type durabilityReport struct {
	Primary        string   `json:"primary"`
	Mode           string   `json:"mode"`
	InSyncReplicas []string `json:"in_sync_replicas"`
	CommitLagBytes int64    `json:"commit_lag_bytes"`
	WaitingFor     string   `json:"waiting_for,omitempty"`
}

// durability describes the shards that use synchronous replication, or are about to.
func (v *view) durability() (shards []durabilityReport) {
	for _, n := range v.primaries() {
		if !n.synchronous {
			continue
		}
		info := n.replicationInfo()
		if mode := client.InfoField(info, "cluster_durability"); mode != "" {
			ids := strings.FieldsFunc(client.InfoField(info, "in_sync_replica_ids"), func(r rune) bool { return r == ',' })
			shards = append(shards, durabilityReport{n.ID, mode, ids, client.InfoNumber(info, "commit_lag_bytes"), client.InfoField(info, "in_sync_waiting_for")})
		}
	}
	return shards
}

func (s *session) printDurability(v *view, shards []durabilityReport) {
	var rows [][]string
	for _, shard := range shards {
		var replicas []string
		for _, id := range shard.InSyncReplicas {
			replicas = append(replicas, v.nameOf(id))
		}
		rows = append(rows, []string{v.nameOf(shard.Primary), shard.Mode, fmt.Sprint(shard.CommitLagBytes), cmp.Or(strings.Join(replicas, " "), "-")})
	}
	if len(rows) > 0 {
		s.out.table("PRIMARY DURABILITY LAG(BYTES) IN-SYNC-REPLICAS", rows)
	}
}

// durabilityWarnings reports the asynchronous shards of a cluster that has synchronous ones.
func (v *view) durabilityWarnings(shards []durabilityReport) (warnings []problem) {
	synchronous := map[string]bool{}
	for _, shard := range shards {
		synchronous[shard.Primary] = true
	}
	for _, n := range v.primaries() {
		if len(shards) > 0 && !synchronous[n.ID] && !n.Slots.Empty() && n.replicationInfo() != "" {
			warnings = append(warnings, problem{kindDurability, n.addr + " replicates asynchronously, unlike other shards. To change that, run:" +
				v.command("call", "CONFIG", "SET", "cluster-durability", "sync")})
		}
	}
	return warnings
}

// setDurability applies --durability to all nodes, and to their configuration files.
func (s *session) setDurability(v *view) error {
	if s.o.durability == "" {
		return nil
	}
	var unsaved []string
	for _, n := range v.nodes {
		if n.setting("cluster-durability") == s.o.durability {
			continue
		}
		if _, err := n.conn.Do("CONFIG", "SET", "cluster-durability", s.o.durability); err != nil {
			return fmt.Errorf("cannot set cluster-durability, which needs a current release of clusternode on every node: %w", err)
		}
		if _, err := n.conn.Do("CONFIG", "REWRITE"); err != nil {
			unsaved = append(unsaved, n.addr)
		}
	}
	if len(unsaved) > 0 {
		s.out.sayf("Warning: CONFIG REWRITE failed on %s. Add --cluster-durability %s to the command line there, or a restart undoes the setting.",
			strings.Join(unsaved, ", "), s.o.durability)
	}
	return nil
}

// setting is the value of a directive, or "" if the node does not tell.
func (n *node) setting(name string) string {
	if v, err := n.conn.Do("CONFIG", "GET", name); err == nil && len(v.Elems) == 2 {
		return v.Elems[1].Str
	}
	return ""
}

// withoutMinimum runs f while empty nodes accept writes without replicas.
func (s *session) withoutMinimum(nodes []*node, f func() error) (err error) {
	const name = "cluster-min-in-sync-replicas"
	for _, n := range nodes {
		if value := n.setting(name); value != "" && value != "0" {
			if err := s.settings.record(n.conn, n.conn.RunID, settingChange{name, value, "0"}); err != nil {
				s.out.warning(err.Error())
			}
			if _, err := n.conn.Do("CONFIG", "SET", name, "0"); err != nil {
				return err
			}
			defer func() {
				if _, failed := n.conn.Do("CONFIG", "SET", name, value); failed != nil {
					err = errors.Join(err, fmt.Errorf("cannot restore a setting; run CONFIG SET %s %s on %s: %w", name, value, n.addr, failed))
					return
				}
				s.settings.forget(n.conn.RunID, name)
			}()
		}
	}
	return f()
}

// awaitInSync waits until the nodes of synchronous shards are members of their sets.
func (v *view) awaitInSync(s *access) error {
	return s.await(settleLimit, func() error {
		return v.each(v.alive(), func(n *node) error {
			if info := n.replicationInfo(); outOfSync(info) || client.InfoField(info, "cluster_durability") == "starting" {
				return fmt.Errorf("%s is not in the in-sync set of its shard yet. For details, run:%s", n.addr, v.command("check"))
			}
			return nil
		})
	})
}

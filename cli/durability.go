package cli

import (
	"errors"
	"fmt"
	"strings"
)

// replicationInfo is INFO replication, or "" if the node does not answer or the user lacks the permission.
func (n *node) replicationInfo() string {
	if n.conn == nil {
		return ""
	}
	info, _ := n.conn.text("INFO", "replication")
	return info
}

// outOfSync reports whether a node of a synchronous shard is not a member of its in-sync set.
func outOfSync(info string) bool { return infoField(info, "in_sync_member") == "0" }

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
		if mode := infoField(info, "cluster_durability"); mode != "" {
			ids := strings.FieldsFunc(infoField(info, "in_sync_replica_ids"), func(r rune) bool { return r == ',' })
			shards = append(shards, durabilityReport{n.ID, mode, ids, InfoNumber(info, "commit_lag_bytes"), infoField(info, "in_sync_waiting_for")})
		}
	}
	return shards
}

// checkDurability prints the synchronous shards, and returns what is wrong with them.
func (s *session) checkDurability(v *view, shards []durabilityReport) (problems, warnings []problem) {
	if len(shards) == 0 {
		return nil, nil
	}
	var rows [][]string
	synchronous := map[string]bool{}
	for _, shard := range shards {
		primary, replicas := v.nameOf(shard.Primary), "-"
		synchronous[shard.Primary] = true
		for i, id := range shard.InSyncReplicas {
			if i == 0 {
				replicas = v.nameOf(id)
			} else {
				replicas += " " + v.nameOf(id)
			}
		}
		rows = append(rows, []string{primary, shard.Mode, fmt.Sprint(shard.CommitLagBytes), replicas})
		switch {
		case shard.WaitingFor != "":
			problems = append(problems, problem{kindDurability, fmt.Sprintf("synchronous replication on %s is waiting for %s.", primary, shard.WaitingFor)})
		case len(shard.InSyncReplicas) == 0:
			warnings = append(warnings, problem{kindSingleCopy, primary + " has no in-sync replica. Its acknowledged writes have one copy, and it cannot fail over."})
		}
	}
	for _, n := range v.primaries() {
		if !synchronous[n.ID] && !n.Slots.Empty() && n.replicationInfo() != "" {
			warnings = append(warnings, problem{kindDurability, n.addr + " replicates asynchronously, unlike other shards. Set cluster-durability sync on it and its replicas."})
		}
	}
	s.out.table("PRIMARY DURABILITY LAG(BYTES) IN-SYNC-REPLICAS", rows)
	return problems, warnings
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
		if _, err := n.conn.do("CONFIG", "SET", "cluster-durability", s.o.durability); err != nil {
			return fmt.Errorf("cannot set cluster-durability, which needs a current release of clusternode on every node: %w", err)
		}
		if _, err := n.conn.do("CONFIG", "REWRITE"); err != nil {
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
	if v, err := n.conn.do("CONFIG", "GET", name); err == nil && len(v.Elems) == 2 {
		return v.Elems[1].Str
	}
	return ""
}

// withoutMinimum runs f while empty nodes accept writes without replicas.
func (v *view) withoutMinimum(f func() error) (err error) {
	const name = "cluster-min-in-sync-replicas"
	for _, n := range v.nodes {
		if value := n.setting(name); value != "" && value != "0" {
			if _, err := n.conn.do("CONFIG", "SET", name, "0"); err != nil {
				return err
			}
			defer func() {
				_, failed := n.conn.do("CONFIG", "SET", name, value)
				err = errors.Join(err, failed)
			}()
		}
	}
	return f()
}

// awaitInSync waits until the nodes of synchronous shards are members of their sets.
func (v *view) awaitInSync(s *session) error {
	return s.await(settleLimit, func() error {
		return v.each(v.alive(), func(n *node) error {
			if info := n.replicationInfo(); outOfSync(info) || infoField(info, "cluster_durability") == "starting" {
				return fmt.Errorf("%s is not in the in-sync set of its shard yet. For details, run:%s", n.addr, v.command("check"))
			}
			return nil
		})
	})
}

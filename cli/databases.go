package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
)

// usedDatabases returns 0 and the other databases in which the node has keys now.
func (n *node) usedDatabases() ([]int, error) {
	info, err := n.conn.Text("INFO", "keyspace")
	if strings.HasPrefix(client.ErrorReply(err), "NOPERM") { // a node with one database needs no INFO
		if has, failed := n.hasDatabase(1); failed == nil && !has {
			return []int{0}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return append([]int{0}, slices.Sorted(maps.Keys(client.ParseKeyspace(info)))...), nil
}

// hasDatabase reports whether a database can be selected on the node.
func (n *node) hasDatabase(db int) (bool, error) {
	err := n.inDatabase(db, func() error { return nil })
	if text := client.ErrorReply(err); strings.Contains(text, "out of range") || strings.Contains(text, "not allowed in cluster mode") {
		return false, nil
	}
	return err == nil, err
}

// hasDatabase reports whether all primaries that own slots have a database.
func (v *view) hasDatabase(db int) (bool, error) {
	for _, n := range v.primaries() {
		if n.Slots.Empty() {
			continue
		}
		if has, err := n.hasDatabase(db); !has {
			return false, err
		}
	}
	return true, nil
}

// inDatabase calls f with a database selected on the node's connection.
func (n *node) inDatabase(db int, f func() error) error {
	if db == 0 {
		return f()
	}
	if _, err := n.conn.All([]string{"SELECT", strconv.Itoa(db)}); err != nil {
		return err
	}
	err := f()
	if _, failed := n.conn.Do("SELECT", "0"); failed != nil {
		n.conn.Close() // later commands would run in the wrong database
		err = errors.Join(err, failed)
	}
	return err
}

// databaseProblems finds nodes that lack a database in which the cluster has keys.
func (v *view) databaseProblems() (out []problem) {
	last := 0
	for _, n := range v.alive() {
		last = max(last, n.lastDB)
	}
	for _, n := range v.alive() {
		if has, err := n.hasDatabase(last); err == nil && !has {
			out = append(out, problem{kindDatabases, fmt.Sprintf("%s does not have database %d, in which the cluster has keys. Restart it with the cluster-databases of the other nodes.", n.addr, last)})
		}
	}
	return out
}

package topology

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
)

// UsedDatabases returns 0 and the other databases in which the node has keys now.
func (n *Node) UsedDatabases() ([]int, error) {
	keys, err := n.keysByDatabase()
	return append([]int{0}, slices.Sorted(maps.Keys(keys))...), err
}

// keysByDatabase leaves out database 0.
func (n *Node) keysByDatabase() (map[int]int, error) {
	info, err := n.Conn.Text("INFO", "keyspace")
	if strings.HasPrefix(client.ErrorReply(err), "NOPERM") { // a node with one database needs no INFO
		if has, failed := n.hasDatabase(1); failed == nil && !has {
			return map[int]int{}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return client.ParseKeyspace(info), nil
}

// hasDatabase reports whether a database can be selected on the node.
func (n *Node) hasDatabase(db int) (bool, error) {
	err := n.InDatabase(db, func() error { return nil })
	if text := client.ErrorReply(err); strings.Contains(text, "out of range") || strings.Contains(text, "not allowed in cluster mode") {
		return false, nil
	}
	return err == nil, err
}

// HasDatabase reports whether all primaries that own slots have a database.
func (v *View) HasDatabase(db int) (bool, error) {
	for _, n := range v.Primaries() {
		if n.Slots.Empty() {
			continue
		}
		if has, err := n.hasDatabase(db); !has {
			return false, err
		}
	}
	return true, nil
}

// InDatabase calls f with a database selected on the node's connection.
func (n *Node) InDatabase(db int, f func() error) error {
	if db == 0 {
		return f()
	}
	if _, err := n.Conn.All([]string{"SELECT", strconv.Itoa(db)}); err != nil {
		return err
	}
	err := f()
	if _, failed := n.Conn.Do("SELECT", "0"); failed != nil {
		n.Conn.Close() // later commands would run in the wrong database
		err = errors.Join(err, failed)
	}
	return err
}

// databaseProblems finds nodes that lack a database in which the cluster has keys.
func (v *View) databaseProblems() (out []Problem) {
	last := 0
	for _, n := range v.Alive() {
		last = max(last, n.LastDB)
	}
	for _, n := range v.Alive() {
		if has, err := n.hasDatabase(last); err == nil && !has {
			out = append(out, Problem{KindDatabases, fmt.Sprintf("%s does not have database %d, in which the cluster has keys. Restart it with the cluster-databases of the other nodes.", n.Addr, last)})
		}
	}
	return out
}

package core

import "clusternode/resp"

// CrossesDatabases reports whether a call in database db writes a key to another database.
// Such a call cannot run while its slot is migrating: the two keys may be on different nodes.
func (s *Spec) CrossesDatabases(args [][]byte, db int) bool {
	if s.Name == "copy" {
		for i := 3; i+1 < len(args); i++ {
			if n, ok := resp.ParseInt(args[i+1]); ok && EqualFold(args[i], "db") && n != int64(db) {
				return true
			}
		}
	}
	return s.Name == "move"
}

// DBAfter returns the database that is selected after a call in database db of a cluster node. Unlike Env.DBAfter, it
// knows no tenants.
func (s *Spec) DBAfter(env *Env, args [][]byte, db int) int {
	if s.Name == "select" {
		if n, ok := resp.ParseInt(args[1]); ok && n >= 0 && n < int64(env.ClusterDatabases) {
			return int(n)
		}
	}
	return db
}

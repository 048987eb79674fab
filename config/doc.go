// Package config defines the directives of redis.conf: their names, aliases, valid values and
// defaults, and whether this server supports them. It loads the configuration and implements CONFIG
// GET, SET and REWRITE.
//
// # Terms
//
//   - Directive, or row: an entry in the table, with a name, alias, codec, default, flags and
//     status. These are declared nowhere else.
//   - Codec: the code that parses one kind of value, and formats it for CONFIG GET and CONFIG
//     REWRITE.
//   - Value: an immutable value in canonical form. A cell holds a directive's current Value.
//   - Config: the values of one node. Only the table is global, so several nodes can share a
//     process.
//   - Hook: a function that puts a changed value into effect.
//   - Use: how the program consumes a directive, which is through a hook, a Var or an occasional
//     read. A test in cmd/clusternode checks that each built directive is used.
//   - Status: the level of support. A Built directive works. NoMeaning is accepted, but tunes
//     something that this server does not have. Waiting is accepted and stored, but its feature is
//     not implemented yet. NotBuilt accepts only the default; any other value prevents startup.
//   - Override: a cluster-wide value of a shareable directive. The node's own value is kept for
//     CONFIG REWRITE, and applies again when the override is removed.
//
// # Data flow
//
//	redis.conf, stdin, --directive ...     CONFIG SET name value ...
//	            | load.go                          | set.go
//	            v                                  v
//	      words -> codec.parse -> check -> Value -> cell -> hooks (CONFIG SET only)
//	                                                 |
//	      server: Int, Bool, Var (one atomic load) <-+-> Get (get.go), Rewrite (rewrite.go)
//
// # Invariants
//
// The table is constant. Cells are written under the Config's mutex and read without a lock. CONFIG
// SET changes all of its directives or none, and holds the mutex from the first check to the last
// hook. A hook may therefore read values, but must not call Set, Load or Rewrite. No file is kept
// open.
//
// # Where to start
//
// Start with directive.go and row.go for declaring a directive, and config.go for reading one.
// docs/internals/extending.md shows how to add one.
//
//   - The rows are in table_net.go (network, TLS), table_process.go, table_memory.go (memory,
//     encodings), table_data.go (persistence, replication), table_cluster.go (cluster, monitoring),
//     table_archive.go, table_bloom.go, table_search.go and table_newer.go (directives that are accepted so that files of later Redis
//     and Valkey versions load).
//   - codec.go, number.go, duration.go, special.go and notify.go have the codecs. check.go and
//     archive.go have further validation.
//   - load.go reads files, and args.go the command line. get.go, set.go and rewrite.go implement
//     CONFIG, and override.go the overrides. load_derived.go computes values that depend on the
//     machine, and autopilot.go changes the mode of the autopilot. unsaved.go finds the changes that
//     a restart would undo.
//   - sentinel.go changes some defaults in sentinel mode and collects the "sentinel" lines.
//     sentinel_rewrite.go saves a sentinel's state.
package config

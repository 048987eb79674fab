// Package cli implements `clusternode cluster`: its subcommands, options, prompts and output. It
// uses only RESP on the client ports, so it also works with Redis and Valkey.
//
// Most of the work is in the packages under internal/admin. There, client connects to a node and
// recovers from lost connections, and topology reads, checks and forms a cluster. assess, backup,
// compare, configure, datasync, monitor, rolling, rotate and scale implement the larger subcommands.
// replay imports the server, which registers the data types for the engines that read values.
//
// # Terms
//
//   - Session: one run of a subcommand.
//   - Result: the value that --json prints. All other output is for people.
//   - View, or look: the topology that the nodes report at one time.
//   - Twins: keys that exist on both the source and the target of a slot migration.
//
// # Invariants
//
// A subcommand plans from a view and then acts, so its changes are known before it makes the first
// one. An interrupt stops it at a point where the cluster is consistent. Before it changes a
// directive temporarily, it records the old value (topology.SettingLog), so that the next run can
// restore it if this one is killed.
//
// The exit status is 0 for success, 1 if problems were found or the operation did not complete, and
// 2 for an invalid command line.
//
// # Where to start
//
// Start with run.go, which lists and dispatches the subcommands, and then check.go. Each subcommand
// is declared with the names of its options, its help and an example in a file named after it.
// docs/internals/extending.md shows how to add one.
//
//   - options.go defines and parses all options, because they have the syntax of redis-cli. help.go
//     describes the subcommands to cobra for help and completion.
//   - arguments.go finds the cluster's address among the arguments, addresses.go replaces URLs and
//     hosts with HOST:PORT, and profile.go supplies what is missing. proxyport.go says what to
//     type instead of a proxy port.
//   - move.go migrates slots key by key, moveatonce.go migrates them atomically, and twins.go
//     resolves duplicate keys. fix.go repairs slots, and import*.go import keys. Package migration
//     plans which slots move.
//   - print.go, progress.go and wrap.go format the output. explain.go adds advice about options to
//     errors.
package cli

// Package cli implements `clusternode cluster`: its subcommands, options, prompts and output. It
// uses only RESP on the client ports, so it also works with Redis and Valkey.
//
// The work is done by engines, which are packages under internal/admin. An engine takes options and
// callbacks and returns a result. It does not see the session, and neither prints nor prompts. The
// engines share two packages: client connects to a node and recovers from lost connections, and
// topology reads, checks and forms a cluster.
//
//	Subcommand                      Engine
//	assess                          assess
//	backup, restore, archive        backup, and replay for an AOF or an archive
//	compare, verify                 compare
//	configure                       configure
//	fix                             fix
//	import                          keyimport
//	memory                          memusage
//	report                          bugreport
//	reshard, rebalance, del-node    reshard, which executes the plans of package migration
//	restart                         rolling
//	rotate-password, rotate-secret  rotate
//	scale, autopilot                scale
//	sync, allow-writes              datasync
//	tenant                          tenants
//	watch, events, slowlog          monitor
//
// The other subcommands use client and topology directly. replay imports the server, which registers
// the data types for the engines that read values.
//
// # Adding a subcommand
//
// restart.go and internal/admin/rolling are an example.
//
//  1. Put its engine in a new package under internal/admin.
//  2. Declare a subcommand, with the names of its options, its help and an example, in a file named
//     after it. Its run function calls the engine, prompts, prints, and returns the result.
//  3. Add it to subcommands in run.go, and define its new options in options.go.
//  4. Run `make docs` to regenerate docs/reference/cli.md.
//
// # Terms
//
//   - Session: one run of a subcommand.
//   - Result: the value that --json prints. All other output is for people.
//   - View, or look: the topology that the nodes report at one time.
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
// Start with run.go, which lists and dispatches the subcommands, and then check.go.
//
//   - options.go defines and parses all options, because they have the syntax of redis-cli. help.go
//     describes the subcommands to cobra for help and completion.
//   - arguments.go finds the cluster's address among the arguments, addresses.go replaces URLs and
//     hosts with HOST:PORT, and profile.go supplies what is missing. proxyport.go says what to
//     type instead of a proxy port.
//   - print.go, progress.go and wrap.go format the output. explain.go adds advice about options to
//     errors.
package cli

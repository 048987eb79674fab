// Package cli is `clusternode cluster`: its subcommands, options, questions and output. It speaks only RESP to the client
// ports, so it works with Redis and Valkey too.
//
// The work is done in internal/admin. Package client connects to a node and survives lost connections, topology reads,
// judges and forms a cluster, and backup, compare, datasync and monitor are the engines of the long-running subcommands.
// Moving slots and importing keys are here, in move*.go, fix.go and import*.go.
//
// # Words
//
//   - Subcommand: declared in its own file with its options, help and example.
//   - Session: one run of a subcommand.
//   - Result: what --json prints. Everything else that a subcommand prints is for people.
//
// A subcommand decides from a view of the cluster and then acts, so what it will change is known before the first change. An
// interrupt ends it where the cluster is consistent. A directive that it changes temporarily is recorded first
// (topology.SettingLog), so that the next run can restore it after a kill.
//
// # Exit statuses
//
// 0: all is fine. 1: problems were found, or something was not done. 2: the command line is wrong.
//
// help.go describes the subcommands to cobra. options.go parses the command line, because it has the syntax of
// redis-cli, and explain.go adds advice on options to errors.
//
// Start reading at run.go, then check.go.
package cli

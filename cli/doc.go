// Package cli administers clusters: `clusternode cluster create`, `check` and the other verbs, one per file. It speaks nothing but RESP to the
// client ports, so it works with nodes of Redis and Valkey, too, and with clusters of which only some nodes answer.
//
// # Words
//
//   - Verb: what is done, declared beside its code with its options, help and example.
//   - Node: a member of the cluster with what it says of itself. Others' opinions count only where it does not answer.
//   - View: all nodes, each asked at the same time.
//   - Problem: something that is wrong, with what helps against it.
//   - Result: what --json prints. Everything else a verb prints is for people.
//
// check and the dashboard judge a view with health.go, by the definitions of package internal/observe/health.
//
// A verb decides with pure functions over a view (problems.go; plans are in package migration) and then acts; what it was about to change is known before
// the first command that changes something. An interrupt ends a verb where the cluster is in order.
//
// # Lost connections and temporary errors
//
// A conn reconnects and waits out temporary error replies (conn_retry.go). After a lost reply it resends only the commands that
// repeatable lists. Add a new command there if it is safe to run twice, and otherwise send it with ensure. A directive that is changed
// temporarily is recorded first (topology.SettingLog), so that the next run can restore it after a kill.
//
// # Engines
//
// The engines of backup, restore and sync are in internal/admin/backup and internal/admin/datasync. This package has
// their options, questions and output.
//
// # The dashboard
//
// Monitor (monitor*.go) runs inside a node. It polls all nodes as one ACL user, and applies the checks of `cluster check`.
//
// # Exit statuses
//
// 0: all is fine. 1: problems were found, or something was not done. 2: the command line is wrong.
//
// help.go describes the subcommands to cobra; options.go parses the command line, because it has the syntax of redis-cli.
//
// Start reading at run.go, then view.go and check.go.
package cli

// Package monitor polls all nodes of a cluster, for the dashboard and for `cluster watch`.
//
// Both use the poller of monitor.go, poll.go and link.go. [Run] runs inside a node. It polls as one ACL user, applies the
// checks of `cluster check` (check.go, settings.go) and builds the dashboard's state (state.go, rates.go, slots.go).
// [Watcher] returns only what each node has said. [EventLog] merges the events of nodes, and [ReadSlowLog] their slow logs.
// [Memory] and [Indexes] are too expensive for the polls, and run on request.
//
// Start reading at monitor.go.
package monitor

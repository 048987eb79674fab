// Package cluster is the family of the CLUSTER command, with ASKING, READONLY, READWRITE and CLUSTERSCAN. Its
// handlers read the node's view, and change the state machine of the top-level package cluster through
// core.Cluster. commands.go has the table rows, docs.go the entries of COMMAND DOCS, and testdata the replies of
// real servers.
//
// view.go has the subcommands that report, such as NODES and SHARDS, and admin.go those that change the
// membership, the slots or the role. The other files are named after their subcommand.
package cluster

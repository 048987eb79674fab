// Command clusternode is a Redis Cluster node. Without a subcommand it runs one node and takes the
// arguments of redis-server:
//
//	clusternode [redis.conf|-] [--directive value ...]
//
// docs/reference/cli.md lists the subcommands. Each one returns an exit status and parses its own arguments,
// because cobra's parser accepts neither directives nor the released single-dash options.
//
// # Where to start
//
// Start with main.go. It builds the cobra command tree, which provides dispatch, help, suggestions
// and completion. Add a top-level subcommand there.
//
//   - serve.go runs a node: startup, signals and shutdown. title.go sets the process title, and
//     oom.go the OOM score.
//   - health.go and completion.go implement those subcommands.
//   - setup.go parses the command line of init and calls internal/admin/setup. setup_steps.go
//     prints what to do next.
//   - checkrdb.go and checkaof.go call internal/admin/filecheck, and cluster.go calls package cli.
//     `clusternode local` is in internal/admin/local, and kubehook.go calls internal/admin/kubehook.
package main

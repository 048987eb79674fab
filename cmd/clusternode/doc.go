// Command clusternode is a Redis Cluster node. Without a subcommand it runs one node and takes the arguments of
// redis-server:
//
//	clusternode [redis.conf|-] [--directive value ...]
//
// docs/cli.md lists the subcommands. main.go builds the cobra command tree, which provides dispatch, help, suggestions
// and completion. Each subcommand parses its own arguments, because cobra's parser accepts neither directives nor the
// released single-dash options.
//
// serve.go runs a node, local*.go run a cluster in one process, and cluster.go calls package cli.
package main

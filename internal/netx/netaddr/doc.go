// Package netaddr interprets addresses as Redis writes them: the entries of the
// bind directive, and node addresses as CLUSTER NODES prints them. The client
// port, the cluster bus and the CLI share it, so that they agree.
//
// bind.go opens listeners, and node.go parses HOST:PORT@BUSPORT. Outgoing
// connections are in package netx. Nothing here keeps state.
package netaddr

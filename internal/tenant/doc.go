// Package tenant defines tenants. A tenant is what an application takes for its own Redis server: a password, 16
// databases, channels, limits and settings. docs/internals/tenants.md has the design.
//
// A [Definition] is what the cluster's shared state records of a tenant. A node keeps a [Tenant] for each in its
// [Registry], with the node's own statistics. Package slots defines the numbers of the databases. The admin tools use
// this package too, so it knows no commands or connections.
//
// definition.go has the stored form and the passwords, settings.go the limits, and registry.go a node's view.
// connection.go applies the limits on connections and commands. When the node is short of something, memory.go divides
// its memory, writers.go the replication stream, shortage.go its connections, and turns.go the time of an event loop.
package tenant

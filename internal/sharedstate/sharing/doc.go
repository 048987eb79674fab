// Package sharing applies the settings, users, function libraries, tenants and search indexes that a cluster shares,
// and changes them.
//
// Package cluster commits and distributes the shared state. A [Service] follows it on one goroutine, and hands each new
// state to its parts. Commands never change the node directly: they commit a new state with [Service.Update], and wait
// until that goroutine has applied it.
//
// # Words
//
//   - part: applies one kind of entry. Settings, tenants and indexes are built in; users and libraries implement [Part].
//   - switch: the setting that turns a part on for the whole cluster. It is pending while a configuration file asks for
//     it, but the shared state has no value for it yet.
//   - inventory: what a node would share. A survey collects those of all nodes before a switch is turned on.
//   - problem: something in the state that this node cannot apply. It keeps what it had, and tries again every second.
//
// # Who owns what
//
// The goroutine of [Service.Run] owns the parts' Apply and Inventory, and publishes its result as an immutable value.
// Whatever waits for the cluster must run in a handler that Blocks, and outside a transaction; see [MayWait].
//
// Start reading at service.go, then update.go. users.go and functions.go are the other parts, and routes.go hands them
// the ACL and FUNCTION commands that they cover. Functions installs libraries on a goroutine of its own, because that
// needs the gate, and a revoked user must not wait for it.
package sharing

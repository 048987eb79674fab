// Package proxy makes a cluster node look like one standalone server, for the clients of proxy-port.
//
// Each client has one coroutine, a session. It reads what the client has sent, writes each command to the backend that
// owns its slot, and copies the replies back in order. Backends are never shared between clients, so the owner of the
// data enforces the client's own ACL. docs/internals/proxy.md explains why no command runs twice or out of order.
//
// # Terms
//
//   - Backend: a session's connection to one node. That to its own node is in the process, and holds the client's login.
//   - Link: a connection to another node, whose channels are the backends of many sessions.
//   - Group: the sessions and links of one event loop.
//   - Batch: the requests that are in flight. It is routed by one slot table.
//   - Refusal: a node's frame, beginning with '@', that says it has not executed a request. The node then skips all
//     later requests until the session resumes it.
//   - Mark: a node's reply to a control command, which shows that all earlier output has arrived.
//   - Home: the backend that has the client's channels and patterns.
//   - Mirror: a copy of such a subscription on another primary, which gets only keyspace notifications.
//   - Move: the transfer of subscriptions to the new owner of a slot (move*.go). That node's ReplayLog has the messages
//     of the meantime.
//
// # Components
//
// A session dispatches commands and does all I/O. Five components own the state of one feature each: transaction,
// subscriptions, tracker (CLIENT TRACKING), monitor and writeLog (WAIT). They share the session's router and output, and each
// names what else it needs in a host interface. messages.go and transaction_session.go coordinate them.
//
// # Concurrency
//
// A session runs as a task of package reactor, usually on an event loop, so it must never block. It waits only through
// the functions in await.go. Its fields belong to it, and other goroutines only call wake. Without event loops, the
// sessions of a group run at the same time.
//
// Start reading at session.go, then dispatch.go, batch.go and retry.go.
package proxy

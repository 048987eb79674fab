// Package server is the node: it owns sockets, event loops, the order of
// checks for a command, transactions, and the life of the process. Server.New
// is the only place that ties the other packages together. Background work is in
// packages that do not know Server, such as internal/snapshot, internal/appendonly,
// replication/primary, replication/replica and migration/transfer. The files wire_*.go
// implement their host interfaces.
//
// # Words
//
//   - loop: a locked thread with an epoll set (Linux); a connection lives on
//     one loop for ever. Elsewhere each connection has goroutines (gopath.go).
//   - conn: a client connection; it does no I/O and is driven with bytes.
//   - worker: an executor of commands: the keyspace cell, reply buffer, scratch
//     memory and statistics that running a command needs. Each loop owns one,
//     goroutines borrow one from the pool.
//   - set aside (parked): a connection whose next command cannot run now
//     because its slot is locked, clients are paused, its last command still
//     runs on a pooled worker or waits for keys.
//     Its input stays where it is and is parsed again when it resumes.
//   - wait: a client's waiting for keys, from the command that found nothing to
//     the reply (blocked.go); who changes a key serves those who wait for it
//     (ready.go). WAIT waits in the same way for acknowledgements (repl_wait.go).
//   - ended: a connection whose client closed its side; it goes on until what
//     was sent is executed and answered (conn.over).
//   - offload: to run one command on a pooled worker, because it takes longer
//     than a loop should be away, or because it may wait for something.
//   - script unit: an EVAL or FCALL, or an EXEC that contains some (script_place.go).
//   - replica: a connection on which somebody follows this node (repl_*.go). It
//     leaves its loop (detach_linux.go) and goes on with goroutines: one runs what
//     it sends, its acknowledgements above all; package primary feeds it on the other.
//   - arrival: the payload of a RESTORE that is too long for a buffer (receive.go). A
//     connection that sends one leaves its loop, too.
//   - delivery queue: where published messages wait for the subscribers on one loop, in the
//     order in which they came (pubsub.go); the hub is all of pub/sub.
//   - figure: a number or text that the node tells about itself. All of them
//     stand in one table (info.go), which INFO and the Prometheus page
//     (wire_web.go) print; a reading is one look at what they are read from.
//   - message: a message to the owner of connections. Whatever reaches
//     a connection from another thread comes as a message (outbox.go, mailbox.go).
//   - denial: a state in which the node as a whole refuses commands: it loads, it
//     cannot save, it is a replica ... (denials.go).
//   - move: slots on their way to another primary in one step (package migration/transfer). The source
//     is a client of the target; commands wait in the moment in which the slots change
//     their owner (slotmove_hold.go).
//   - proxied connection: carries the commands of one client of package internal/proxy
//     (proxied.go). That of the proxy's own node has no socket (proxy_local.go).
//   - follower: the goroutine that follows the node's primary: it connects, gets
//     what it lacks (package replica) and runs the stream (link_apply.go).
//     link.go says whom to follow; that, the identity of the history and the data as
//     a whole change under the gate only.
//
// In sentinel mode the server has no data and few commands, and hosts package
// internal/sentinel (wire_sentinel.go).
//
// # The life of a command
//
//	socket -> loop.read -> worker.feed -> Parser.Next -> worker.execute
//	  execute: table, arity, permission -> keys -> slot locks -> route ->
//	           memory -> pause -> queue in MULTI, or the handler
//	-> the reply in worker.w -> flush: one write for the whole batch, on a loop at
//	   the end of the round, once the reply barrier (barrier.go) lets it pass
//
// # Who owns what
//
// All fields of a conn belong to its loop, or to the pooled worker that runs
// its offloaded command meanwhile (conn.parked is parkOffload: then the loop
// only appends input). A worker's fields belong to whoever has entered its
// executor. The counters that INFO reads are copied out by the owner (totals.go).
//
// Lock order: gate, slot locks ascending, then the short mutexes (mailbox,
// pause, janitor, registry), none of which is held while another is taken, but
// that of a snapshot run, under which a replica may look for its place in the
// stream.
//
// A connection with goroutines is driven under its mutex, which is taken before
// the keyspace is entered: who has entered may not wait for somebody who waits
// for the world, or for a slot.
//
// Start reading at conn.go, then dispatch.go; loop_linux.go is the I/O.
package server

// Package sendq queues the output of a connection until its transport takes it.
//
// The output is kept in chunks, so that appending copies nothing that is queued, and memory is
// returned as it is sent. A long reply or message becomes a chunk without a copy, and several
// queues may share it.
//
// A [Queue] is not safe for concurrent use: it belongs to the owner of its connection.
package sendq

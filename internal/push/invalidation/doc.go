// Package invalidation implements client-side caching: CLIENT TRACKING, and the invalidation messages that it causes.
// Package tracking stores which clients have read which keys, and this package decides who gets which message.
//
// It knows a connection only as the type C, and the owner of connections as the type O. An owner is an event loop,
// or the goroutines of one connection. server/wire_invalidation.go implements [Host] and [Worker].
//
// # The path of an invalidation
//
//  1. [Service.Read] adds the client to the table before the command releases its slot lock.
//  2. [Service.Changed] takes the key's clients from the table under the same lock, and encodes one message.
//  3. It posts that message once to each owner that has some of those clients.
//  4. The owner decides how each client gets it: as a push, through REDIRECT, or not at all.
//
// In broadcasting mode (BCAST), a worker collects the changed keys by prefix. It sends them at the end of its loop's
// round, or when a pooled worker's turn ends. Changes without a worker, such as active expiration, wait for a
// millisecond.
//
// As in Redis, a key is tracked by its name. A change in another database counts, unless that belongs to another
// tenant.
//
// No client gets the name of a key that its user may not read. A broadcast leaves such keys out. Any other message
// becomes an invalidation of all keys: a client may have cached the key before its permissions changed, and the target
// of a REDIRECT may serve the cache of another user.
//
// # Ordering
//
//   - An invalidation for the client whose command is running follows that command's reply and its other pushes.
//   - An invalidation of a key, or of all keys, does not overtake the pub/sub messages that wait for the same event
//     loop ([BehindMessages]).
//   - A broadcast follows everything that its worker has posted to the owner ([Direct]).
//
// # Locks
//
// Callers may hold slot locks, so nothing here waits for another goroutine. The lock order is:
//
//	Service.membership       ->  registry.mu
//	                         ->  the mutexes of package tracking
//	Service.housekeeping.mu  ->  the mutexes of package tracking
//	                         ->  the mutexes that Host.Post takes
//
// Finding a client by its number takes no lock.
//
// # Files
//
//	host.go       what the package needs from the server
//	service.go    reads, changes and flushes; tracking-table-max-keys
//	state.go      the state of one connection; turning tracking on and off
//	commands.go   CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO
//	registry.go   the numbers of the tracking clients
//	send.go       encoding, posting and delivering a message
//	redirect.go   REDIRECT
//	broadcast.go  BCAST
package invalidation

// Package gossip implements the cluster bus and stores nodes.conf. Its driver goroutine owns the
// state machine of package cluster, passes it events, and performs the I/O that it requests.
// Decisions about membership, slots and failover belong in package cluster.
//
//	     CLUSTER commands          readers of the slot table
//	           | Do                        ^ View
//	           v                           |
//	+--------- driver: one goroutine, owns *cluster.Machine ---------+
//	|   inbox (bounded)  -->  Step Merge Tick LinkUp ...             |
//	|   Ready            -->  nodes.conf, then View, then the rest   |
//	+-----^----------------------------^-------------------+---------+
//	      | frames, up, down           | deltas, losses    | broadcasts, state
//	+-----+----------+          +------+-------------------v--+
//	| mesh of links  |<-------->| memberlist                  |
//	+-----+----------+ packets, +-----------------------------+
//	      | TCP        streams
//	   other nodes
//
// # Terms
//
//   - Peer name: a node ID and a boot ID, which together identify one incarnation. A restarted
//     process is a new peer, also for memberlist.
//   - Link: a TCP connection between two peers. It has a bounded send buffer and delivers frames in
//     order. Each pair has a control link for state machine messages and memberlist packets and, on
//     demand, a bulk link for memberlist streams, calls and pub/sub. The mesh is the set of a
//     node's links.
//   - Frame: a 3-byte length, a type byte and a body. With cluster-secret or node keys, the body is encrypted
//     (sealed) and the header is authenticated.
//   - Member: a node to which the state machine wants a link. It is redialed indefinitely, with
//     backoff.
//   - Non-member: any other node that has a link, for example at the start of a MEET. Their number
//     is limited.
//   - Carrier: the instance of hashicorp/memberlist, which spreads records over the links and
//     reports silent nodes.
//   - Interest: the kinds of pub/sub messages for which a node has subscribers. A message goes to
//     every node, except those that have announced on the same bulk link that they have none. A
//     node that gets its first subscriber announces that, and waits for its peers' acknowledgments
//     before it replies to the client.
//   - Twin, duplicate or rival: another process with the same node ID, started from a copied
//     directory.
//   - Note: an unsynced copy of the latest nodes.conf, which survives a crash of the process. The
//     journal is a file to which new contents are appended during a burst of changes.
//   - Backlog: the state machine's output that waits for a slow write of nodes.conf.
//
// # Links
//
//	dial or accept -> handshake -> installed as the current link -> frames -> closed
//
// Handshakes are limited in number, duration and size. The newest link of each kind is the current
// one, and links to another incarnation of the peer are closed. If two nodes dial each other at
// once, both choose the same link by comparing their IDs. A member is redialed whenever its link
// closes.
//
// # Trust
//
// With cluster-secret, only a peer that has the secret can complete the handshake. Each link
// derives its keys from an X25519 exchange and the stretched secret. Both sides confirm the keys,
// the dialer first. With tls-cluster, all of this runs inside mutual TLS. Without a secret,
// node keys take its place: members are recognized by them, and a non-member must have what a
// client would need (admission.go).
//
// In every mode, lengths are checked before memberlist or the state machine sees them (frame.go,
// stream.go, guard.go). Malformed input closes its link and is counted.
//
// # Goroutines and locks
//
// A node has one driver, one dial loop, one joiner that adds members to memberlist, and
// memberlist's own goroutines. Each link has a reader and a writer. Each listener, dial, handshake,
// join and file write has its own goroutine.
//
// Readers block while the driver's inbox is full. The driver never waits for a reader or a link.
// Callbacks from memberlist run under its locks, so they must not block or call it.
//
// The lock order is:
//
//	pubsubState.mu, pubsubPeer.mu or keyState.mu
//	mesh.mu
//	link.writing
//	link.mu, pendingSet.mu or keyring.mu
//	streamTable.mu
//	stream.mu
//
// members.mu and callTable.mu are never held with another lock.
// No lock is held during a call to the driver, and only link.writing during I/O that may block.
//
// # Where to start
//
// Start with node.go for the API. driver.go has the main loop, events.go its inputs, and execute.go
// its outputs.
//
//   - Links: mesh.go, link.go, dial.go and listen.go. bind.go opens the listeners, and tune.go sets
//     socket options and dial delays. socket.go makes the system calls of control links cheap.
//   - Authentication: handshake.go, wire.go (its messages), secret.go (encryption), secrets.go
//     (accepting a second secret), rekey.go (changing the secret of an open link) and tls.go.
//     Without a secret: credentials.go (the proofs), admission.go (the rules) and keyring.go.
//   - memberlist: members.go, transport.go and joiner.go.
//   - Pub/sub: pubsub.go, pubsub_interest.go and pubsub_frame.go. pubsub_loss.go detects lost
//     messages, and pubsub_direct.go sends to one node.
//   - Requests to members, which replicate cached scripts: call.go.
//   - nodes.conf: save.go decides when to write it, and store.go and journal.go write it.
//     backlog.go handles a slow disk, and unsaved.go a start on a full disk. store_raft.go and
//     store_shared.go write the files for Raft and the shared state, and store_keys.go the node keys.
//   - duplicate.go rejects copies of running nodes, and relocate.go finds members at new
//     addresses. probe.go checks who answers at an address.
//   - timeline.go records events, and debug.go injects faults.
package gossip

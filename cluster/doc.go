// Package cluster is the cluster's brain as a pure state machine: what a node
// knows about the others, who owns which slot, who has failed, and what the
// CLUSTER commands answer. It has no sockets, files, goroutines or clock. Time
// is an argument, randomness a seed; what must happen outside comes back as a
// Ready that the driver (package gossip) executes. The same machine therefore
// runs under a simulated network with thousands of seeds.
//
//	   links, memberlist, timers, CLUSTER commands
//	     |  Step  Merge  Tick  LinkUp  Meet  AddSlots ...
//	     v
//	+---------+    Ready{Save, Send, Broadcast, Peers, Meet, View, Lost, Log, Events}
//	| Machine | ------------------------------------------------------------> driver
//	+---------+                      Save is on disk before anything else happens
//	     |
//	     +--> *View, immutable: slots.Table, NODES, SLOTS, SHARDS, INFO
//
// # Words
//
//   - Record: what a node says about itself: addresses, shard, role,
//     configEpoch, claimed slots. Only its owner writes it; its Version is
//     (boot counter, sequence), and the newest wins. Records travel as opaque
//     bytes, so that fields of a newer release survive an older relay.
//   - Capabilities: flags in a record for the optional bus features that its
//     node supports (capability.go).
//   - Boot: one life of a node's process; its counter is persisted.
//   - Membership: last-writer-wins map id -> (version, member or forgotten).
//     Records of those who are not members are ignored. FORGET raises the
//     version; only MEET turns forgotten back into member.
//   - Claim: a slot in a primary's record. Binding: an entry in this node's own
//     slot table. They differ: see bind.go for when a claim changes a binding.
//   - Delta: membership entries and records, the unit of gossip.
//   - Digest: a hash over all versions that a node knows. Heartbeats carry it;
//     two nodes whose digests stay different compare versions (sync.go). So
//     everything converges even if every broadcast is lost.
//   - Owner: a primary that owns slots.
//   - Voter: a node that counts for majorities (quorum.go): an owner or, with fixed
//     voters, a node on the list in the cluster document (voters.go).
//   - Shard: a primary and its replicas; they share a shard id.
//   - Election: a replica whose primary has failed gets the place if a majority of
//     the voters gives it their votes for an epoch (elect.go, vote.go).
//   - Lease: until when a primary may serve, which a majority's answers renew
//     (lease.go). "Clear" is the answer that does.
//   - Handover: a failover that was asked for, without a loss (failover_manual.go).
//   - Comeback: the moment after a primary's start in which it finds out whether a
//     replica has more than it has (restart.go).
//   - Gift, trial: slots that pass from one primary to another in one step are given
//     away by the one, and claimed on trial by the other until a majority knows (migration.go).
//   - Open slot: an importing or migrating slot. Replicas keep a copy of that state
//     and inherit it in a failover (openslots.go).
//   - Provisional epoch: a configEpoch that no majority has accepted yet. It cannot
//     outrank the replica that has replaced its owner (epoch_fence.go).
//   - In-sync set: with cluster-durability sync, the nodes of a shard that have every acknowledged
//     write. Only they can be elected (insync*.go).
//   - Step: what the autopilot does next, as the cluster document says (pilot.go).
//   - Shared state: the settings, users and libraries of the whole cluster. The document names its version (shared.go).
//   - Rolled back: a node that was started from an old copy of its directory (savecount.go, rollback.go).
//     Independently of that, a replica checks its primary before it takes a snapshot (resync.go).
//   - Orphan: a primary that has lost its replicas; a spare one of another shard
//     moves to it (replica_migration.go).
//
// # States of a peer
//
//	            Meet            record + membership
//	(address) ------> handshake -------------------> member --- FORGET ---> forgotten
//	                      |                         /   ^  \                 |
//	                 timeout: dropped      no answer|   |   |                +-- MEET --> member
//	                                        for T   v   |answer
//	                                              PFAIL-+
//	                                                |  majority of voters reports it
//	                                                v
//	                                              FAIL  (cleared by Redis' rules, or a lease: detect.go)
//
// # Memory and concurrency
//
// A Machine belongs to one goroutine, the driver. A View is immutable but for
// the heartbeat times, which are atomics shared with the machine, so that a
// heartbeat does not rebuild the view. Byte slices handed in are not kept; byte
// slices handed out are not touched again.
//
// # Trust
//
// Members believe each other, as in Redis. What one says is bounded and checked
// before it counts, and an epoch far beyond all others counts for nothing (epoch.go).
// So a member with a damaged nodes.conf, or a hostile one, can neither crash the
// others nor use up the epochs, nor take every slot with the greatest of them.
//
// That is where it ends. With the next epoch a member gets the slots that it claims,
// which is how SETSLOT and CLUSTER FAILOVER TAKEOVER work; it can say that others have
// failed or are forgotten; its own clients hear from it what it likes. FORGET puts a
// damaged node out. Against a hostile one only cluster-secret helps, see package gossip.
//
// # Where to start
//
// ready.go for the contract, machine.go for the entry points, then bind.go
// (slots), detect.go (failure), lease.go and elect.go (failover), members.go
// (membership), meet.go and files.go (data files). events.go reports what happened. What clusters go through is told by the stories in
// testdata/cluster, which run on the simulation (story_test.go).
//
// Sources: the Redis Cluster specification (https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/)
// for epochs, failure detection and slot rules.
package cluster

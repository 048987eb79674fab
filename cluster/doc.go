// Package cluster is the state machine of the cluster protocol. It decides who is a member, who owns each slot and who
// has failed, and what the CLUSTER commands reply. It has no sockets, files, goroutines or clock. The time is an
// argument, randomness comes from a seed, and all I/O is returned as a Ready, which the driver (package gossip)
// executes. So the same code runs in a deterministic simulation.
//
//	   links, memberlist, timers, CLUSTER commands
//	     |  Step  Merge  Tick  LinkUp  Meet  AddSlots ...
//	     v
//	+---------+    Ready{Save, Send, Broadcast, Peers, Meet, View, Lost, Log, Events}
//	| Machine | ------------------------------------------------------------> driver
//	+---------+                      a Save with Sync comes before all else
//	     |
//	     +--> *View, immutable: slots.Table, NODES, SLOTS, SHARDS, INFO
//
// # Where to start
//
// Read ready.go for the contract with the driver, then core.go and machine.go. The type core holds the topology and
// the output. Machine adds membership, slot ownership and failover:
//
//	receive.go, message.go    dispatch and kinds of bus messages
//	record.go, capability.go  what a node announces about itself; optional bus features
//	meet.go, members.go       handshakes; merging memberships and records
//	address.go, locate.go     this node's IP address; those of its peers, also behind NAT
//	entrance.go               the addresses that clients are given
//	heartbeat*.go, sync.go    heartbeats; repair after lost broadcasts
//	data.go, node.go          what the server reports about its data; what is known about a peer
//	detect.go                 PFAIL and FAIL
//	starvation.go             a node whose timers run late is slower to suspect others, and sends less
//	quorum.go, lease.go       what a majority is; when a primary may serve
//	min_timeouts.go           limits that do not shrink with a short cluster-node-timeout
//	state.go                  cluster_state
//	elect.go, vote.go         the candidate's and the voter's side of an election
//	elect_slow.go             longer attempts after late votes
//	failover_manual.go        CLUSTER FAILOVER, and the failover before a shutdown
//	bind.go, epoch*.go        which claim wins a slot; why an epoch without a vote cannot undo a failover
//	role.go, loss.go          becoming a replica; deleting the keys of lost slots
//	loss_evidence.go          which of those keys exist elsewhere
//	openslots*.go             importing and migrating slots, which replicas inherit
//	openslots_databases.go    a migrating slot that is lost while it has keys outside database 0
//	replica_migration.go      moving a spare replica to a primary that has lost its own
//	restart*.go, files*.go    whether a restarted primary may serve; which of its data counts
//	restart_loss.go           CLUSTER ACCEPTLOSS, which ends its wait for another node
//	insync_mode.go            what cluster-durability auto means in this cluster
//	insync_proof.go           whether the files of a restarted member have every acknowledged write
//	restart_early.go          when it fails over before it has loaded its data
//	copies*.go                the facts for package successor; when a restarted replica may be elected
//	disk_hang.go              a primary whose disk hangs or is full steps down
//	savecount.go, rollback.go a start from an old copy of the node's directory
//	resync.go                 a replica's check of its primary before a full resynchronization
//	lineage.go                which writes of earlier replication IDs a primary has, for the verdict on retained data
//	conf*.go, saving*.go      nodes.conf, and when it is saved
//	saving_async.go           what may continue while a slow disk delays a save
//	admin_*.go, view*.go      CLUSTER commands that change state, and those that read it
//	events*.go                CLUSTER EVENTS
//
// Six parts have types of their own. A part embeds the core. It calls Machine and the other parts only through the
// small interfaces among its fields. Its exported entry points are in api_*.go.
// Give a new concern such a type.
//
//	fixedVoters  voters*.go     the cluster document, its Raft group and the choice of voters (voters_plan.go)
//	inSyncSet    insync*.go     which replicas have every acknowledged write, and can be elected
//	migrator     migration*.go  the transfer of ownership in an atomic slot migration; migration.go has the protocol
//	pilot        pilot*.go      commits and executes the steps that package autopilot plans
//	sharing      shared*.go     replicates the shared settings, users and libraries
//	regions      regions*.go    standby regions: the switch, the promotion, and what reshards wait for
//
// sim_test.go is the simulation. To test a new situation, add a script to testdata/cluster (see story_test.go).
//
// # Terms
//
//   - Record: a node's addresses, shard, role, configEpoch and claimed slots. Only that node writes it, and the newest
//     Version wins. Records are forwarded as opaque bytes, so an older release keeps the fields of a newer one.
//     Only the host may differ in a peer's decoded copy: it is where that peer reaches the node.
//   - Boot, or life: an incarnation of a node's process. Its counter is saved.
//   - Membership: whether a node ID is a member or forgotten. The highest version wins. FORGET raises the version, and
//     only MEET readmits a node. Records of non-members are ignored.
//   - Claim: a slot in a primary's record. Binding: an entry in this node's slot table.
//   - Delta: memberships and records, the unit of gossip.
//   - Digest: a hash of all versions that a node knows, sent in heartbeats. Nodes whose digests stay different compare
//     their versions, so they converge even if every broadcast is lost.
//   - Owner: a primary with slots.
//   - Voter: a node that counts for a majority: an owner or, with fixed voters, a node that the cluster document lists.
//   - Cluster document: what fixed voters agree on with Raft (document.go).
//   - Clear: the flag in a voter's reply that renews a lease.
//   - History: a hash of a replication ID.
//   - Move: an atomic slot migration. The source releases the slots (SavedGift). The target's claim is provisional
//     (Record.TrialOf) until a majority knows it.
//
// # States of a peer
//
//	            Meet            record + membership
//	(address) ------> handshake -------------------> member --- FORGET ---> forgotten
//	                      |                         /   ^  \                 |
//	                 timeout: dropped      no answer|   |   |                +-- MEET --> member
//	                                        in time v   |answer
//	                                              PFAIL-+
//	                                                |  majority of voters reports it
//	                                                v
//	                                              FAIL  (until it answers again, see detect.go)
//
// # Memory and concurrency
//
// A Machine belongs to one goroutine. A View is immutable except for the heartbeat times, which are atomics, so that a
// heartbeat does not rebuild it. The machine keeps no byte slice that it is given, and changes none that it has returned.
//
// # Trust
//
// Members trust each other, as in Redis. Their messages are bounded and validated, and an implausibly high epoch is
// ignored (epoch.go). So a damaged or hostile member cannot crash the others or exhaust the epochs.
//
// A member can still take any slot with the next epoch, as SETSLOT and CLUSTER FAILOVER TAKEOVER do. It can report
// others as failed or forgotten, and tell its own clients anything. CLUSTER FORGET removes a damaged node. Only an
// authenticated bus keeps a hostile one out: see package gossip.
//
// The rules for epochs, failure detection and slots follow the Redis Cluster specification:
// https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/
package cluster

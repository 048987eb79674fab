package health

// Kind names an unhealthy state. The names appear in JSON and in metric labels, so they must not change.
type Kind string

// The states that a node finds in itself.
const (
	Stalled          Kind = "execution-stalled"
	Loading          Kind = "loading"
	Recovering       Kind = "restart-recovery"
	ScriptBusy       Kind = "script-busy"
	Paused           Kind = "paused"
	ShuttingDown     Kind = "shutting-down"
	ClusterDown      Kind = "cluster-down"
	OutOfMemory      Kind = "out-of-memory"
	MemoryNearLimit  Kind = "memory-near-limit"
	ExpirationBehind Kind = "expiration-behind"
	CPUStarved       Kind = "cpu-starved"
	MaxClients       Kind = "max-clients"
	TooFewReplicas   Kind = "too-few-replicas"
	Durability       Kind = "durability"
	RDBSaveFailed    Kind = "rdb-save-failed"
	WriteLogStopped  Kind = "write-log-stopped"
	AOFWriteFailed   Kind = "aof-write-failed"
	AOFRewriteFailed Kind = "aof-rewrite-failed"
	AOFBehind        Kind = "aof-behind"
	NodesConfFailed  Kind = "nodes-conf-save-failed"
	DiskHung         Kind = "disk-hung"
	LinkDown         Kind = "replica-link-down"
	AwaitsPrimary    Kind = "replica-awaits-primary"
	Syncing          Kind = "replica-syncing"
	Lagging          Kind = "replica-lagging"
	SyncFailed       Kind = "replica-sync-failed"
	NoDiskBuffer     Kind = "replica-no-disk-buffer"
	NoRoom           Kind = "replica-no-room"
	Diverged         Kind = "replica-diverged"
	Mismatch         Kind = "replica-mismatch"
	Unverified       Kind = "replica-unverified"
	LacksType        Kind = "replica-lacks-type"
	NotInSync        Kind = "replica-not-in-sync"
	QueueFull        Kind = "replica-queue-full"
	SingleCopy       Kind = "single-copy"
	NoFailover       Kind = "no-automatic-failover"
	Credentials      Kind = "replication-credentials"
	PinningDiffers   Kind = "pinning-differs"
	RolledBack       Kind = "rolled-back"
	DuplicateID      Kind = "duplicate-node-id"
	KeepsData        Kind = "replica-keeps-data"

	CompressionUneven Kind = "compression-uneven"
)

// The states of a node's own files, which it finds in itself.
const (
	JoinNotRecorded     Kind = "autopilot-join-not-recorded"
	SeedsStale          Kind = "stale-seeds"
	RepeatedDamage      Kind = "repeated-damage"
	CertificateExpiring Kind = "certificate-expiring"
)

// The states that are found by comparing nodes.
const (
	Unreachable      Kind = "unreachable"
	Unchecked        Kind = "not-checked"
	BusLinkDown      Kind = "bus-link-down"
	ProxyLinkDown    Kind = "proxy-link-down"
	Disagreement     Kind = "disagreement"
	Uncovered        Kind = "uncovered-slots"
	SeveralOwners    Kind = "several-owners"
	OpenSlots        Kind = "open-slots"
	Resharding       Kind = "resharding"
	StrayKeys        Kind = "stray-keys"
	ShiftedTTLs      Kind = "shifted-ttls"
	NoReplica        Kind = "no-replica"
	ReplacedNode     Kind = "replaced-node"
	SettingsDiffer   Kind = "settings-differ"
	Unsaved          Kind = "unsaved-changes"
	UsersDiffer      Kind = "users-differ"
	FunctionsDiffer  Kind = "functions-differ"
	DatabasesDiffer  Kind = "databases-differ"
	OldRegionServing Kind = "old-region-serving"
	OpenBus          Kind = "unauthenticated-bus"
	Zones            Kind = "availability-zones"
	EndpointFails    Kind = "endpoint-fails"
)

// The states of the fixed voters, which [Layout.Findings] finds.
const (
	VoterUnreachable Kind = "voter-unreachable"
	VoterAbstains    Kind = "voter-abstains"
	VotersWaiting    Kind = "voters-waiting"
	TooFewVoters     Kind = "too-few-voters"
	IdleWitness      Kind = "witness-without-vote"
	VotersInOneZone  Kind = "voters-in-one-zone"
)

// The states of the regions, which [Layout.RegionFindings] finds.
const (
	RegionLost           Kind = "active-region-lost"
	PromotionIncomplete  Kind = "promotion-incomplete"
	RegionsWaiting       Kind = "regions-waiting"
	RegionSwitching      Kind = "region-switching"
	RegionDetached       Kind = "region-detached"
	RegionTooSmall       Kind = "region-too-small"
	RegionUnset          Kind = "region-unset"
	PrimaryOutsideRegion Kind = "primary-outside-region"
	StandbyMissing       Kind = "standby-missing"
	StandbyUnreachable   Kind = "standby-unreachable"
)

// The states that a node with standby regions finds in itself.
const (
	StandbyLagging     Kind = "standby-lagging"
	DeletionWaiting    Kind = "deletion-awaits-standby"
	BacklogTooSmall    Kind = "backlog-too-small"
	UsersNotShared     Kind = "users-not-shared"
	FunctionsNotShared Kind = "functions-not-shared"
)

// The states of the autopilot, which [Autopilot.Findings] finds.
const (
	AutopilotPaused  Kind = "autopilot-paused"
	AutopilotWaiting Kind = "autopilot-waiting"
)

// The states of the shared settings, users and libraries, which a node finds in itself.
const (
	SharedLagging     Kind = "shared-state-lagging"
	SharedWaiting     Kind = "shared-state-waiting"
	SharedApplyFailed Kind = "shared-state-apply-failed"
	SharedSaveFailed  Kind = "shared-state-save-failed"
)

// The states of the tenants, which a node finds in itself.
const (
	TenantsUnprotected   Kind = "tenants-unprotected"
	TenantsOvercommitted Kind = "tenants-overcommitted"
	TenantFull           Kind = "tenant-full"
	TenantFunctionsFull  Kind = "tenant-functions-full"
	TenantOverShare      Kind = "tenant-over-share"
	TenantUnknown        Kind = "tenant-unknown"
)

// The states of the archive. Only the last one is found by comparing nodes.
const (
	ArchiveStoreFailing      Kind = "archive-store-failing"
	ArchiveBehind            Kind = "archive-behind"
	ArchiveGap               Kind = "archive-gap"
	ArchiveStarting          Kind = "archive-starting"
	ArchiveMaintenanceFailed Kind = "archive-maintenance-failed"
	ArchiveSpoolKept         Kind = "archive-spool-kept"
	ArchiveDiffers           Kind = "archive-differs"
)

// The states of search indexes.
const (
	SearchBuilding   Kind = "search-building"
	SearchBehind     Kind = "search-behind"
	SearchSaveFailed Kind = "search-save-failed"
	SearchSkipped    Kind = "search-skipped"
)

// The alerts for the states that have no alert of their own.
const (
	ProblemAlert = "ClusternodeProblem"
	WarningAlert = "ClusternodeWarning"
)

// State describes one kind.
type State struct {
	Kind Kind
	// Warning means that the state is deliberate or only a risk. It does not change the exit status of check.
	Warning bool
	// Compared means that check finds it by comparing nodes, and ignores what a single node says about it.
	Compared bool
	// Alert is the rule that reports it, or "" if there is none.
	Alert string
}

// Catalog lists all states. `make docs` generates docs/reference/health.md from it and from its comments. The comment
// of a state has one sentence of meaning, a line "Repair:", and optionally a line "Note:". A comment "Section:" names
// the heading of testdata/health.md.tmpl under which the following states appear.
var Catalog = []State{
	// Section: Does every shard accept reads and writes?

	// A node does not answer.
	// Repair: Restart it, promote its replica, or remove it.
	{Kind: Unreachable, Compared: true, Alert: "ClusternodeDown"},
	// A node refuses this user INFO, or the reads that find `shifted-ttls`.
	// Repair: Grant `+info`, or log in as an administrator.
	{Kind: Unchecked, Warning: true, Compared: true},
	// A node [cannot execute commands](../operate/failover.md#stalled-nodes).
	// Repair: Restart it.
	{Kind: Stalled, Alert: "ClusternodeExecutionStalled"},
	// A node replies LOADING.
	// Repair: Wait.
	{Kind: Loading, Alert: ProblemAlert},
	// A [restarted primary](../data/replication.md#restart-of-a-cluster-primary) waits for a node that may have newer
	// data. Outside a cluster, it may have [lost writes](../data/replication.md#crash-of-a-standalone-primary).
	// Repair: Start that node, or decide with REPLICAOF NO ONE.
	{Kind: Recovering, Alert: ProblemAlert},
	// A node replies BUSY.
	// Repair: SCRIPT KILL.
	{Kind: ScriptBusy, Alert: ProblemAlert},
	// CLIENT PAUSE holds writes.
	// Repair: CLIENT UNPAUSE.
	// Note: With ALL, `check` and the dashboard report `unreachable` instead.
	{Kind: Paused, Alert: ProblemAlert},
	// A node holds writes until its replicas have caught up.
	// Repair: Wait, or SHUTDOWN ABORT.
	{Kind: ShuttingDown, Alert: ProblemAlert},
	// A node replies CLUSTERDOWN.
	// Repair: Restore its bus connections.
	{Kind: ClusterDown, Alert: "ClusternodeClusterDown"},
	// Slots have no reachable primary.
	// Repair: `cluster failover` or `cluster fix`.
	{Kind: Uncovered, Compared: true, Alert: ProblemAlert},
	// A node is over `maxmemory`, with nothing to evict or compress.
	// Repair: Raise `maxmemory`.
	{Kind: OutOfMemory, Alert: ProblemAlert},
	// A primary uses over 90% of `maxmemory`, with nothing to evict or compress.
	// Repair: Raise `maxmemory`.
	{Kind: MemoryNearLimit, Warning: true, Alert: "ClusternodeMemoryNearLimit"},
	// Active expiration has been behind for a minute.
	// Repair: Add CPUs or shards.
	{Kind: ExpirationBehind, Warning: true, Alert: WarningAlert},
	// A node's cluster timers have run late for 10 seconds.
	// Repair: Raise its CPU limit.
	{Kind: CPUStarved, Warning: true, Alert: WarningAlert},
	// A node refuses connections.
	// Repair: Raise `maxclients`.
	{Kind: MaxClients, Alert: ProblemAlert},
	// A TLS certificate expires within 30 days, and within a sixth of its lifetime.
	// Repair: [Renew it](../security/tls.md#renewal).
	{Kind: CertificateExpiring, Warning: true, Alert: WarningAlert},
	// `min-replicas-to-write` is not met.
	// Repair: Restore the replicas. After a [cutover](../data/migrating.md#cutover), switch the clients instead.
	{Kind: TooFewReplicas, Alert: ProblemAlert},
	// A synchronous shard is waiting for a node.
	// Repair: Restore that node.
	// Note: It is a warning if it only reports that some shards are asynchronous.
	{Kind: Durability, Alert: "ClusternodeShardWaiting"},

	// Section: Would every shard survive the loss of its primary?

	// A replica cannot connect or resynchronize.
	// Repair: Remove the reported cause.
	{Kind: LinkDown, Alert: "ClusternodeReplicaLinkDown"},
	// The best replica of an unreachable primary has only loaded its files.
	// Repair: Start the primary, or `cluster failover --force`.
	{Kind: AwaitsPrimary, Alert: ProblemAlert},
	// A replica is connecting or resynchronizing.
	// Repair: Wait.
	{Kind: Syncing, Warning: true, Alert: "ClusternodeReplicaLinkDown"},
	// A replica has acknowledged nothing for 10 seconds, or is 64 MiB behind.
	// Repair: Check its host and the network.
	{Kind: Lagging, Alert: "ClusternodeReplicationLag"},
	// In the last 5 minutes, a replica was disconnected before it caught up.
	// Repair: Reduce the write rate.
	{Kind: SyncFailed, Warning: true, Alert: WarningAlert},
	// Writes for a synchronizing replica cannot be buffered on disk.
	// Repair: Free the disk, or raise `repl-disk-buffer-limit`.
	{Kind: NoDiskBuffer, Warning: true, Alert: WarningAlert},
	// A synchronous replica has no room for a snapshot.
	// Repair: Add disk space or memory.
	{Kind: NoRoom, Alert: ProblemAlert},
	// A replica has [diverged](../data/replication.md#diverged-replicas) from its primary.
	// Repair: CLIENT KILL TYPE master.
	{Kind: Diverged, Alert: "ClusternodeReplicaDiverged"},
	// A verification found that a replica differs from its primary.
	// Repair: `cluster verify --repair`.
	{Kind: Mismatch, Alert: "ClusternodeReplicaMismatch"},
	// A connected replica has not been verified for three times `repl-verify-interval`.
	// Repair: Check its primary's release and setting.
	{Kind: Unverified, Warning: true, Alert: WarningAlert},
	// The queue of an in-sync replica is full, so writes wait.
	// Repair: Check its CPU and slow log.
	{Kind: QueueFull, Warning: true, Alert: WarningAlert},
	// A replica [refuses a snapshot](../data/persistence.md#a-replica-keeps-its-data) that may lack its keys.
	// Repair: Run the command that `check` prints, or outside a cluster the log.
	{Kind: KeepsData, Alert: ProblemAlert},
	// `value-compression` is off on a node whose primary or data needs it.
	// Repair: Turn it on in the whole shard.
	{Kind: CompressionUneven, Warning: true, Alert: WarningAlert},
	// A node refuses a replica that lacks one of its data types.
	// Repair: Upgrade the replica.
	{Kind: LacksType, Alert: ProblemAlert},
	// A connected replica is not in the in-sync set.
	// Repair: Wait, or check its host.
	{Kind: NotInSync, Warning: true, Alert: "ClusternodeReplicaNotInSync"},
	// A running node gets or gives no reply on the cluster bus.
	// Repair: Check the firewall and `cluster-secret`.
	{Kind: BusLinkDown, Compared: true, Alert: ProblemAlert},
	// The proxy cannot connect to a running node.
	// Repair: Check the firewall, `maxclients` and TLS.
	{Kind: ProxyLinkDown, Alert: ProblemAlert},
	// A shard has no replica.
	// Repair: Add one.
	{Kind: NoReplica, Warning: true, Compared: true, Alert: "ClusternodePrimaryWithoutReplica"},
	// A synchronous shard has no in-sync replica.
	// Repair: Restart or add a replica.
	{Kind: SingleCopy, Warning: true, Alert: "ClusternodeSingleCopy"},
	// `cluster-replica-no-failover` is set, or there are fewer than three voters.
	// Repair: Unset it, or add voters.
	{Kind: NoFailover, Warning: true, Alert: WarningAlert},
	// A node's own users reject its `masteruser` and `masterauth`.
	// Repair: CONFIG SET masterauth.
	{Kind: Credentials, Warning: true, Alert: WarningAlert},
	// One zone or Kubernetes node has a whole shard, or a zone has half of the voting primaries.
	// Repair: Move a replica, or use fixed voters.
	{Kind: Zones, Warning: true, Compared: true},
	// A node's announced address does not lead to it, or is not in its certificate.
	// Repair: [Correct the address](../operate/autopilot.md#change-a-hosts-address).
	// Note: Only `check` tests this. It is a warning if all nodes fail.
	{Kind: EndpointFails, Compared: true},

	// Section: Can the fixed voters decide?

	// A [fixed voter](../operate/failover.md#fixed-voters) is down.
	// Repair: Restart it, or add a node.
	{Kind: VoterUnreachable, Compared: true, Alert: "ClusternodeVoterLost"},
	// A voter has lost its Raft state, or cannot save `nodes.conf`.
	// Repair: Free its disk, or wait until its vote moves.
	{Kind: VoterAbstains, Compared: true, Alert: "ClusternodeVoterLost"},
	// The start or a change of the fixed voters is waiting.
	// Repair: See the message.
	{Kind: VotersWaiting, Warning: true, Compared: true, Alert: "ClusternodeVotersWaiting"},
	// There are fewer voters than wanted.
	// Repair: Add a node or a witness.
	{Kind: TooFewVoters, Warning: true, Compared: true, Alert: "ClusternodeVotersMisplaced"},
	// A witness is not a voter.
	// Repair: CLUSTER VOTERS SET or REMOVE.
	{Kind: IdleWitness, Warning: true, Compared: true, Alert: "ClusternodeVotersMisplaced"},
	// One of at least three zones has a majority of the voters.
	// Repair: CLUSTER VOTERS REMOVE.
	{Kind: VotersInOneZone, Warning: true, Compared: true, Alert: "ClusternodeVotersMisplaced"},

	// Section: Would the cluster survive the loss of its region?

	// No node of the active region responds, or this standby is cut off.
	// Repair: Restart them, or [`region promote`](../operate/incidents.md#recover-from-the-loss-of-a-region).
	{Kind: RegionLost, Compared: true, Alert: "ClusternodeRegionLost"},
	// A promotion has not reached every shard.
	// Repair: Repeat `region promote`.
	{Kind: PromotionIncomplete, Compared: true, Alert: "ClusternodeRegionLost"},
	// Nodes have missed a promotion, and may accept writes that will be lost.
	// Repair: Stop or reconnect them.
	{Kind: OldRegionServing, Compared: true},
	// A shard has no synchronized standby in a standby region, or there is no such region.
	// Repair: Wait, or add a node there.
	{Kind: StandbyMissing, Warning: true, Compared: true, Alert: "ClusternodeStandbyMissing"},
	// Nodes of an attached standby region do not respond.
	// Repair: Restart them, or `region detach`.
	{Kind: StandbyUnreachable, Warning: true, Compared: true, Alert: "ClusternodeStandbyMissing"},
	// A standby is more than 10 seconds behind.
	// Repair: Check its CPU and the network.
	{Kind: StandbyLagging, Warning: true, Alert: "ClusternodeStandbyLag"},
	// `cluster-active-region` is set, but a node is too old, has no region, or is a primary elsewhere.
	// Repair: See the message.
	{Kind: RegionsWaiting, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	// A switch has not ended.
	// Repair: See the message, or switch back.
	{Kind: RegionSwitching, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	// Reshards do not wait for a region.
	// Repair: `region attach`.
	{Kind: RegionDetached, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	// A standby region has too few nodes for three voters.
	// Repair: Add nodes or witnesses there.
	{Kind: RegionTooSmall, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	// A node has no region, although one is active.
	// Repair: Set `cluster-region`.
	{Kind: RegionUnset, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	// A standby has taken over a shard.
	// Repair: Start a replica in the active region.
	{Kind: PrimaryOutsideRegion, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	// A primary keeps the keys of migrated slots until a standby responds.
	// Repair: Start the standby, or `region detach`.
	{Kind: DeletionWaiting, Warning: true, Alert: WarningAlert},
	// The backlog of a primary with a standby covers less than 60 seconds of writes.
	// Repair: Raise `repl-backlog-size` and `maxmemory`.
	{Kind: BacklogTooSmall, Warning: true, Alert: WarningAlert},
	// There are unshared ACL users besides `default` and `masteruser`.
	// Repair: Set `cluster-shared-users`.
	{Kind: UsersNotShared, Warning: true, Alert: WarningAlert},
	// There are unshared function libraries.
	// Repair: Set `cluster-shared-functions`.
	{Kind: FunctionsNotShared, Warning: true, Alert: WarningAlert},

	// Section: Is the autopilot working?

	// The autopilot is paused.
	// Repair: Remove the cause, then `autopilot resume`.
	{Kind: AutopilotPaused, Warning: true, Compared: true, Alert: "ClusternodeAutopilotPaused"},
	// The autopilot cannot form the cluster, start, or take its next step.
	// Repair: See the message.
	{Kind: AutopilotWaiting, Warning: true, Compared: true, Alert: "ClusternodeAutopilotWaiting"},
	// A node cannot change `cluster-autopilot once` to `join` in its file.
	// Repair: Edit the file, or make it and its directory writable.
	{Kind: JoinNotRecorded, Warning: true, Alert: WarningAlert},
	// An entry of `cluster-seeds` leads to no member.
	// Repair: [Update the seeds](../operate/autopilot.md#seeds).
	{Kind: SeedsStale, Warning: true, Alert: WarningAlert},
	// A node has found damaged files more than once in 7 days.
	// Repair: Replace its disk.
	{Kind: RepeatedDamage, Warning: true, Alert: WarningAlert},

	// Section: Does every node have the shared state?

	// A node has lacked the latest shared state for more than 3 seconds.
	// Repair: See the message.
	// Note: `check` and the dashboard also find a node that does not know that it is behind.
	{Kind: SharedLagging, Alert: ProblemAlert},
	// Sharing of users or functions is configured, but has not begun.
	// Repair: See the message.
	{Kind: SharedWaiting, Warning: true, Alert: WarningAlert},
	// A node cannot apply a shared entry, or the nodes differ too much to begin sharing.
	// Repair: See CLUSTER SHARED STATUS.
	{Kind: SharedApplyFailed, Alert: ProblemAlert},
	// A node cannot save the shared state.
	// Repair: Free or repair the disk.
	{Kind: SharedSaveFailed, Alert: ProblemAlert},
	// There are tenants, and the default user has no password.
	// Repair: Set `requirepass`.
	{Kind: TenantsUnprotected, Alert: ProblemAlert},
	// The memory limits of a shard's tenants exceed `maxmemory`.
	// Repair: Lower them, or raise `maxmemory`.
	{Kind: TenantsOvercommitted, Warning: true, Alert: WarningAlert},
	// A tenant uses over 90% of its limit, with nothing to evict.
	// Repair: Delete keys, or raise the limit.
	{Kind: TenantFull, Warning: true, Alert: WarningAlert},
	// Tenants' function libraries use over 90% of their space.
	// Repair: Delete libraries.
	{Kind: TenantFunctionsFull, Warning: true, Alert: WarningAlert},
	// A tenant exceeded its share of a node in the last minute.
	// Repair: Raise `maxmemory` or `maxclients`.
	{Kind: TenantOverShare, Warning: true, Alert: WarningAlert},
	// A node has keys of an unknown tenant.
	// Repair: [Adopt the keys](../develop/tenants.md#cluster-tenant).
	{Kind: TenantUnknown, Warning: true, Alert: WarningAlert},

	// Section: Are the search indexes current?

	// An index has been building for more than 10 seconds.
	// Repair: Wait.
	{Kind: SearchBuilding, Warning: true, Alert: WarningAlert},
	// More than 100,000 changed keys wait for one index.
	// Repair: Reduce the writes, or add CPUs.
	{Kind: SearchBehind, Warning: true, Alert: WarningAlert},
	// An index could not be saved.
	// Repair: Free the disk, then BGSAVE.
	{Kind: SearchSaveFailed, Warning: true, Alert: WarningAlert},
	// A node has skipped index definitions of Redis or Valkey.
	// Repair: [Create the indexes](../data/migrating.md#search-indexes).
	{Kind: SearchSkipped, Warning: true, Alert: WarningAlert},

	// Section: Can every node save its data?

	// The last RDB save failed.
	// Repair: Free the disk, then BGSAVE.
	{Kind: RDBSaveFailed, Alert: "ClusternodeRDBSaveFailed"},
	// The [default write log](../data/persistence.md#the-default-write-log) cannot be written.
	// Repair: Free or repair the disk.
	{Kind: WriteLogStopped, Warning: true, Alert: WarningAlert},
	// The AOF cannot be written.
	// Repair: Free the disk, or fail over.
	{Kind: AOFWriteFailed, Alert: "ClusternodeAOFWriteFailed"},
	// The last AOF rewrite failed.
	// Repair: Free the disk, then BGREWRITEAOF.
	{Kind: AOFRewriteFailed, Alert: "ClusternodeAOFRewriteFailed"},
	// Writes wait for the AOF to catch up or to be rewritten.
	// Repair: Wait, or check the disk.
	{Kind: AOFBehind, Alert: ProblemAlert},
	// A write or an fsync [hangs](../operate/failover.md#a-hung-disk).
	// Repair: Repair the disk, or replace the node.
	{Kind: DiskHung, Alert: ProblemAlert},
	// `nodes.conf` cannot be written.
	// Repair: Free the disk, then CLUSTER SAVECONFIG.
	{Kind: NodesConfFailed, Alert: ProblemAlert},
	// A node was started from an [old copy of its
	// directory](../data/persistence.md#volume-snapshots-and-copied-directories).
	// Repair: Wait, or follow `check`.
	{Kind: RolledBack, Alert: ProblemAlert},
	// Two running processes have the same node ID.
	// Repair: Stop the copy.
	{Kind: DuplicateID, Alert: ProblemAlert},
	// A node has [retained data](../data/persistence.md#retained-files) that may be the last copy.
	// Repair: Restore or dismiss it.
	{Kind: DataRetained, Warning: true, Alert: WarningAlert},
	// The keys of lost slots cannot be retained, so they stay in memory.
	// Repair: Free the disk.
	{Kind: RetainFailed, Alert: ProblemAlert},
	// A killed `sync` has left TTLs that are about 1,100 years too long.
	// Repair: `sync --replace`.
	// Note: Only `check` tests this. It is a warning while that sync runs.
	{Kind: ShiftedTTLs, Compared: true},

	// Section: Is the archive current?

	// The store is unreachable or full, or refuses a primary or a replica.
	// Repair: Check the store and the credentials.
	{Kind: ArchiveStoreFailing, Alert: ProblemAlert},
	// The latest restore point is older than `archive-max-delay` plus 30 seconds.
	// Repair: Check the store and the network.
	{Kind: ArchiveBehind, Alert: "ClusternodeArchiveBehind"},
	// Writes are missing from the archive until the next base snapshot.
	// Repair: Repair the store, or raise `archive-spool-limit`.
	{Kind: ArchiveGap, Alert: ProblemAlert},
	// The first base snapshot has exceeded the limit of `archive-behind`.
	// Repair: Wait.
	{Kind: ArchiveStarting, Warning: true, Alert: WarningAlert},
	// A base snapshot, an audit or a retention run failed.
	// Repair: Allow list, read, write and delete.
	{Kind: ArchiveMaintenanceFailed, Warning: true, Alert: WarningAlert},
	// Writes for a previous `archive-url` are not uploaded.
	// Repair: Set that URL again, or delete the spool.
	{Kind: ArchiveSpoolKept, Warning: true, Alert: WarningAlert},
	// Some data nodes have no archive, or another URL, key or store.
	// Repair: Use the same directives and mounts.
	// Note: The alert misses releases before 0.4.0.
	{Kind: ArchiveDiffers, Warning: true, Compared: true, Alert: "ClusternodeNodesDiffer"},

	// Section: Do the nodes agree?

	// Nodes list different members, roles or slots.
	// Repair: Check the cluster bus.
	{Kind: Disagreement, Compared: true, Alert: "ClusternodeNodesDiffer"},
	// Several primaries claim a slot.
	// Repair: `cluster fix`.
	{Kind: SeveralOwners, Compared: true, Alert: "ClusternodeNodesDiffer"},
	// A slot migration was interrupted.
	// Repair: `cluster fix`.
	{Kind: OpenSlots, Compared: true, Alert: "ClusternodeMigrationInterrupted"},
	// Slots are migrating, so open slots and disagreement are not checked.
	// Repair: Wait.
	{Kind: Resharding, Warning: true, Compared: true},
	// A node has keys of slots that it does not own.
	// Repair: `cluster fix`.
	// Note: Only `check --search-multiple-owners` tests this.
	{Kind: StrayKeys, Compared: true},
	// Another node has the address of a member without slots, and every shard has a replica.
	// Repair: `del-node`, unless the autopilot runs.
	{Kind: ReplacedNode, Warning: true, Compared: true},
	// One of the directives below differs.
	// Repair: CONFIG SET.
	{Kind: SettingsDiffer, Warning: true, Compared: true, Alert: "ClusternodeNodesDiffer"},
	// A restart would lose users, function libraries or settings that exist only in memory.
	// Repair: CONFIG REWRITE, ACL SAVE or an AOF.
	{Kind: Unsaved, Warning: true, Compared: true},
	// The ACL users differ.
	// Repair: ACL SETUSER.
	// Note: The alert does not compare passwords.
	{Kind: UsersDiffer, Compared: true, Alert: "ClusternodeNodesDiffer"},
	// The function libraries differ.
	// Repair: FUNCTION LOAD.
	// Note: The alert compares only their size.
	{Kind: FunctionsDiffer, Compared: true, Alert: "ClusternodeNodesDiffer"},
	// A node lacks a database that has keys.
	// Repair: Restart it with `cluster-databases`.
	{Kind: DatabasesDiffer, Compared: true, Alert: "ClusternodeNodesDiffer"},
	// Nodes differ in `cluster-pinned-from`.
	// Repair: Restart with the same value.
	{Kind: PinningDiffers, Alert: ProblemAlert},
	// Clients need a password, but the cluster bus of a Redis, Valkey or 0.6.0 node does not.
	// Repair: Upgrade the node, or set `cluster-secret` or `tls-cluster`.
	{Kind: OpenBus, Warning: true, Compared: true},
}

// State describes the kind. It is empty for a kind of a later release.
func (k Kind) State() State {
	for _, s := range Catalog {
		if s.Kind == k {
			return s
		}
	}
	return State{}
}

// VersionSetting is the directive that sets redis_version in INFO.
const VersionSetting = "reported-redis-version"

// The directives that nodes should agree on.
var (
	// ClusterSettings decide when a node counts as failed, whether the others then serve, and which features clients
	// use.
	ClusterSettings = []string{"cluster-node-timeout", "cluster-require-full-coverage", VersionSetting}
	// ShardSettings change what a shard stores or accepts after a failover.
	ShardSettings = []string{
		"maxmemory", "maxmemory-policy", "appendonly", "appendfsync", "save", "min-replicas-to-write",
		"cluster-durability", "cluster-min-in-sync-replicas", "notify-keyspace-events", "proto-max-bulk-len",
		"value-compression",
	}
)

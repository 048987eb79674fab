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

// Catalog lists all states.
var Catalog = []State{
	{Kind: Unreachable, Compared: true, Alert: "ClusternodeDown"},
	{Kind: Unchecked, Warning: true, Compared: true},
	{Kind: Stalled, Alert: "ClusternodeExecutionStalled"},
	{Kind: Loading, Alert: ProblemAlert},
	{Kind: Recovering, Alert: ProblemAlert},
	{Kind: ScriptBusy, Alert: ProblemAlert},
	{Kind: Paused, Alert: ProblemAlert},
	{Kind: ShuttingDown, Alert: ProblemAlert},
	{Kind: ClusterDown, Alert: "ClusternodeClusterDown"},
	{Kind: Uncovered, Compared: true, Alert: ProblemAlert},
	{Kind: OutOfMemory, Alert: ProblemAlert},
	{Kind: MemoryNearLimit, Warning: true, Alert: "ClusternodeMemoryNearLimit"},
	{Kind: ExpirationBehind, Warning: true, Alert: WarningAlert},
	{Kind: CPUStarved, Warning: true, Alert: WarningAlert},
	{Kind: MaxClients, Alert: ProblemAlert},
	{Kind: TooFewReplicas, Alert: ProblemAlert},
	{Kind: Durability, Alert: "ClusternodeShardWaiting"},

	{Kind: LinkDown, Alert: "ClusternodeReplicaLinkDown"},
	{Kind: AwaitsPrimary, Alert: ProblemAlert},
	{Kind: Syncing, Warning: true, Alert: "ClusternodeReplicaLinkDown"},
	{Kind: Lagging, Alert: "ClusternodeReplicationLag"},
	{Kind: SyncFailed, Warning: true, Alert: WarningAlert},
	{Kind: NoDiskBuffer, Warning: true, Alert: WarningAlert},
	{Kind: NoRoom, Alert: ProblemAlert},
	{Kind: Diverged, Alert: "ClusternodeReplicaDiverged"},
	{Kind: Mismatch, Alert: "ClusternodeReplicaMismatch"},
	{Kind: Unverified, Warning: true, Alert: WarningAlert},
	{Kind: QueueFull, Warning: true, Alert: WarningAlert},
	{Kind: KeepsData, Alert: ProblemAlert},
	{Kind: CompressionUneven, Warning: true, Alert: WarningAlert},
	{Kind: LacksType, Alert: ProblemAlert},
	{Kind: NotInSync, Warning: true, Alert: "ClusternodeReplicaNotInSync"},
	{Kind: BusLinkDown, Compared: true, Alert: ProblemAlert},
	{Kind: ProxyLinkDown, Alert: ProblemAlert},
	{Kind: NoReplica, Warning: true, Compared: true, Alert: "ClusternodePrimaryWithoutReplica"},
	{Kind: SingleCopy, Warning: true, Alert: "ClusternodeSingleCopy"},
	{Kind: NoFailover, Warning: true, Alert: WarningAlert},
	{Kind: Credentials, Warning: true, Alert: WarningAlert},
	{Kind: Zones, Warning: true, Compared: true},
	{Kind: EndpointFails, Compared: true},

	{Kind: VoterUnreachable, Compared: true, Alert: "ClusternodeVoterLost"},
	{Kind: VoterAbstains, Compared: true, Alert: "ClusternodeVoterLost"},
	{Kind: VotersWaiting, Warning: true, Compared: true, Alert: "ClusternodeVotersWaiting"},
	{Kind: TooFewVoters, Warning: true, Compared: true, Alert: "ClusternodeVotersMisplaced"},
	{Kind: IdleWitness, Warning: true, Compared: true, Alert: "ClusternodeVotersMisplaced"},
	{Kind: VotersInOneZone, Warning: true, Compared: true, Alert: "ClusternodeVotersMisplaced"},

	{Kind: RegionLost, Compared: true, Alert: "ClusternodeRegionLost"},
	{Kind: PromotionIncomplete, Compared: true, Alert: "ClusternodeRegionLost"},
	{Kind: OldRegionServing, Compared: true},
	{Kind: StandbyMissing, Warning: true, Compared: true, Alert: "ClusternodeStandbyMissing"},
	{Kind: StandbyUnreachable, Warning: true, Compared: true, Alert: "ClusternodeStandbyMissing"},
	{Kind: StandbyLagging, Warning: true, Alert: "ClusternodeStandbyLag"},
	{Kind: RegionsWaiting, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	{Kind: RegionSwitching, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	{Kind: RegionDetached, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	{Kind: RegionTooSmall, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	{Kind: RegionUnset, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	{Kind: PrimaryOutsideRegion, Warning: true, Compared: true, Alert: "ClusternodeRegionWarning"},
	{Kind: DeletionWaiting, Warning: true, Alert: WarningAlert},
	{Kind: BacklogTooSmall, Warning: true, Alert: WarningAlert},
	{Kind: UsersNotShared, Warning: true, Alert: WarningAlert},
	{Kind: FunctionsNotShared, Warning: true, Alert: WarningAlert},

	{Kind: AutopilotPaused, Warning: true, Compared: true, Alert: "ClusternodeAutopilotPaused"},
	{Kind: AutopilotWaiting, Warning: true, Compared: true, Alert: "ClusternodeAutopilotWaiting"},
	{Kind: JoinNotRecorded, Warning: true, Alert: WarningAlert},
	{Kind: SeedsStale, Warning: true, Alert: WarningAlert},
	{Kind: RepeatedDamage, Warning: true, Alert: WarningAlert},
	{Kind: CertificateExpiring, Warning: true, Alert: WarningAlert},

	{Kind: SharedLagging, Alert: ProblemAlert},
	{Kind: SharedWaiting, Warning: true, Alert: WarningAlert},
	{Kind: SharedApplyFailed, Alert: ProblemAlert},
	{Kind: SharedSaveFailed, Alert: ProblemAlert},

	{Kind: TenantsUnprotected, Alert: ProblemAlert},
	{Kind: TenantsOvercommitted, Warning: true, Alert: WarningAlert},
	{Kind: TenantFull, Warning: true, Alert: WarningAlert},
	{Kind: TenantFunctionsFull, Warning: true, Alert: WarningAlert},
	{Kind: TenantOverShare, Warning: true, Alert: WarningAlert},
	{Kind: TenantUnknown, Warning: true, Alert: WarningAlert},

	{Kind: SearchBuilding, Warning: true, Alert: WarningAlert},
	{Kind: SearchBehind, Warning: true, Alert: WarningAlert},
	{Kind: SearchSaveFailed, Warning: true, Alert: WarningAlert},
	{Kind: SearchSkipped, Warning: true, Alert: WarningAlert},

	{Kind: RDBSaveFailed, Alert: "ClusternodeRDBSaveFailed"},
	{Kind: AOFWriteFailed, Alert: "ClusternodeAOFWriteFailed"},
	{Kind: AOFRewriteFailed, Alert: "ClusternodeAOFRewriteFailed"},
	{Kind: AOFBehind, Alert: ProblemAlert},
	{Kind: DiskHung, Alert: ProblemAlert},
	{Kind: NodesConfFailed, Alert: ProblemAlert},
	{Kind: RolledBack, Alert: ProblemAlert},
	{Kind: DuplicateID, Alert: ProblemAlert},
	{Kind: DataRetained, Warning: true, Alert: WarningAlert},
	{Kind: RetainFailed, Alert: ProblemAlert},

	{Kind: ArchiveStoreFailing, Alert: ProblemAlert},
	{Kind: ArchiveBehind, Alert: "ClusternodeArchiveBehind"},
	{Kind: ArchiveGap, Alert: ProblemAlert},
	{Kind: ArchiveStarting, Warning: true, Alert: WarningAlert},
	{Kind: ArchiveMaintenanceFailed, Warning: true, Alert: WarningAlert},
	{Kind: ArchiveSpoolKept, Warning: true, Alert: WarningAlert},
	{Kind: ArchiveDiffers, Warning: true, Compared: true, Alert: "ClusternodeNodesDiffer"},

	{Kind: Disagreement, Compared: true, Alert: "ClusternodeNodesDiffer"},
	{Kind: SeveralOwners, Compared: true, Alert: "ClusternodeNodesDiffer"},
	{Kind: OpenSlots, Compared: true, Alert: "ClusternodeMigrationInterrupted"},
	{Kind: Resharding, Warning: true, Compared: true},
	{Kind: StrayKeys, Compared: true},
	{Kind: ShiftedTTLs, Compared: true},
	{Kind: ReplacedNode, Warning: true, Compared: true},
	{Kind: SettingsDiffer, Warning: true, Compared: true, Alert: "ClusternodeNodesDiffer"},
	{Kind: UsersDiffer, Compared: true, Alert: "ClusternodeNodesDiffer"},
	{Kind: FunctionsDiffer, Compared: true, Alert: "ClusternodeNodesDiffer"},
	{Kind: DatabasesDiffer, Compared: true, Alert: "ClusternodeNodesDiffer"},
	{Kind: PinningDiffers, Alert: ProblemAlert},
	{Kind: OpenBus, Warning: true, Compared: true, Alert: WarningAlert},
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

// The directives that nodes should agree on.
var (
	// ClusterSettings decide when a node counts as failed, and whether the others then serve.
	ClusterSettings = []string{"cluster-node-timeout", "cluster-require-full-coverage"}
	// ShardSettings change what a shard stores or accepts after a failover.
	ShardSettings = []string{
		"maxmemory", "maxmemory-policy", "appendonly", "appendfsync", "save", "min-replicas-to-write",
		"cluster-durability", "cluster-min-in-sync-replicas", "notify-keyspace-events", "proto-max-bulk-len",
		"value-compression",
	}
)

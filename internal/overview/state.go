package overview

// State is a cluster as one user may see it. It is not changed after it is published, and its lists are never nil.
type State struct {
	Time       int64       `json:"time"`
	Interval   int64       `json:"interval_ms"` // between two polls of a node
	Self       string      `json:"self"`        // the ID of the node that serves the page
	Health     Health      `json:"health"`
	Problems   []Problem   `json:"problems"`
	Notes      []string    `json:"notes"` // what is missing, such as what the user may not read
	Nodes      []Node      `json:"nodes"` // primaries by their first slot, each followed by its replicas
	Voters     Voters      `json:"voters"`
	Autopilot  Autopilot   `json:"autopilot"`
	Archive    *Archive    `json:"archive,omitempty"` // nil if no node has archive-url
	Regions    *Regions    `json:"regions,omitempty"` // nil if no node has cluster-region
	Tenants    []Tenant    `json:"tenants,omitempty"` // by name
	Critical   []Critical  `json:"critical"`          // the nodes, then the zones
	Migrations []Migration `json:"migrations"`
	SlowLog    []SlowEntry `json:"slow_log"` // the newest first
	Events     []Event     `json:"events"`   // the newest first
	History    []Sample    `json:"history"`  // the oldest first

	Indexes       int64 `json:"indexes"`        // the number of search indexes
	SlowLogCut    bool  `json:"slow_log_cut"`   // the nodes may have older entries than SlowLog
	Admin         bool  `json:"admin"`          // the user has @admin on the node that serves the page
	ChangesHidden bool  `json:"changes_hidden"` // Events lacks changes, because the user lacks @admin on some nodes
}

// Status is the state of the whole cluster.
type Status string

const (
	Healthy  Status = "ok"
	Warning  Status = "warning" // there are only warnings
	Degraded Status = "degraded"
	Down     Status = "down"    // some slots are not served
	Unknown  Status = "unknown" // the list of nodes cannot be read
)

// Health is the summary of a cluster.
type Health struct {
	Status       Status `json:"status"`
	Text         string `json:"text"`
	CoveredSlots int    `json:"covered_slots"`
}

// Problem is a finding of `clusternode cluster check`.
type Problem struct {
	Kind     string   `json:"kind"`
	Warning  bool     `json:"warning"` // it does not affect the exit status of check
	Text     string   `json:"text"`
	Commands []string `json:"commands"` // shell commands that repair it
	// Steps has the same text and commands in their order. It is omitted if all commands follow the text.
	Steps []Step `json:"steps,omitempty"`
}

// Step is a part of a problem's text, with the commands that follow it.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// Voters are the nodes whose majority grants leases and elects replicas.
type Voters struct {
	State     string   `json:"state"` // off (the primaries with slots vote), starting, on, changing or stopping
	Wanted    int      `json:"wanted"`
	IDs       []string `json:"ids"`
	Reachable int      `json:"reachable"`
	Quorum    int      `json:"quorum"`
	Text      []string `json:"text"` // sentences about the voters and about what is critical
}

// Autopilot says what the autopilot is doing.
type Autopilot struct {
	State    string   `json:"state"`  // off, forming, starting, working, waiting, idle, paused or observing
	Shards   int      `json:"shards"` // of its goal
	Replicas int      `json:"replicas"`
	Text     []string `json:"text"` // sentences about its step, its reason, what it waits for, and its goal; none if it is off

	Scaling Scaling `json:"scaling,omitzero"`
}

// Archive describes the continuous backup. The restore point is that of the shard which is furthest behind. It and its age
// are omitted unless every shard reports one.
type Archive struct {
	URL          string `json:"url"`
	RestorePoint int64  `json:"restore_point_ms,omitempty"`
	Age          *int64 `json:"restore_point_age_ms,omitempty"`
	Text         string `json:"text"`
}

// Scaling is the progress of a change of the number of shards.
type Scaling struct {
	Moved int `json:"slots_moved"`
	Total int `json:"slots_total"`
}

// Critical is a node or an availability zone that is a single point of failure.
type Critical struct {
	Node          string   `json:"node,omitempty"` // its ID; either this or Zone is set
	Zone          string   `json:"availability_zone,omitempty"`
	Majority      bool     `json:"majority"`                        // no majority of the voters would be left
	OnlyCopy      []string `json:"only_copy,omitempty"`             // the primaries whose shards would have no copy
	NotPromotable []string `json:"no_promotable_replica,omitempty"` // those whose remaining replicas cannot be elected
}

// NodeState says how current the data of a node is.
type NodeState string

const (
	NodeOK         NodeState = "ok"
	NodeConnecting NodeState = "connecting" // it has not replied or failed yet
	NodeStale      NodeState = "stale"      // it does not reply; its metrics are from LastReply
	NodeDenied     NodeState = "denied"     // it refuses this user
)

// Node is a member of the cluster.
type Node struct {
	ID        string    `json:"id"`
	Address   string    `json:"address"`
	Name      string    `json:"name,omitempty"`
	Hostname  string    `json:"hostname,omitempty"`
	Zone      string    `json:"availability_zone,omitempty"`
	Region    string    `json:"region,omitempty"`
	Standby   bool      `json:"standby,omitempty"` // it is outside the active region
	Role      string    `json:"role"`              // primary, replica or witness
	Primary   string    `json:"primary,omitempty"` // the ID of a replica's primary
	Slots     [][2]int  `json:"slots"`             // the first and the last slot of each range
	Votes     bool      `json:"votes"`
	Spare     bool      `json:"spare,omitempty"` // an empty primary that the autopilot keeps
	State     NodeState `json:"state"`
	Error     string    `json:"error,omitempty"`    // why it is stale or denied
	Failed    bool      `json:"failed"`             // the cluster has marked it as failed
	Unserved  bool      `json:"unserved,omitempty"` // it has slots that Health does not count as covered
	LastReply int64     `json:"last_reply"`         // 0: never

	Metrics     *Metrics     `json:"metrics,omitempty"`     // nil: INFO has not been read
	Replication *Replication `json:"replication,omitempty"` // of a replica
	Durability  *Durability  `json:"durability,omitempty"`  // in a synchronous shard
}

// Metrics come from a node's INFO.
type Metrics struct {
	Version   string  `json:"version"`
	Uptime    int64   `json:"uptime_seconds"`
	Keys      int64   `json:"keys"`
	Memory    int64   `json:"used_memory"`
	MaxMemory int64   `json:"maxmemory"` // 0: no limit
	Clients   int64   `json:"clients"`
	Commands  float64 `json:"commands_per_second"`
	Proxy     *Proxy  `json:"proxy,omitempty"` // nil: the node has no proxy port
	// CompressionSaving is by how many bytes value-compression has reduced Memory.
	CompressionSaving int64 `json:"compression_saved_bytes,omitempty"`
}

// Proxy is the traffic on a node's proxy ports.
type Proxy struct {
	Clients  int64   `json:"clients"`
	Commands float64 `json:"commands_per_second"`
}

// Replication is the state of a replica's link.
type Replication struct {
	LinkUp   bool   `json:"link_up"`
	LagBytes *int64 `json:"lag_bytes"` // nil: unknown
	// LagSeconds is measured by a replica whose primary is in another region.
	LagSeconds *float64 `json:"lag_seconds,omitempty"`
}

// Durability is a node's part in synchronous replication.
type Durability struct {
	Mode           string `json:"mode"` // starting, sync or stopping
	InSync         bool   `json:"in_sync"`
	InSyncReplicas int64  `json:"in_sync_replicas"`
	CommitLagBytes int64  `json:"commit_lag_bytes"`      // of a primary
	WaitingFor     string `json:"waiting_for,omitempty"` // of a primary
}

// Migration is a running slot migration.
type Migration struct {
	Source   string   `json:"source"` // node IDs
	Target   string   `json:"target"`
	Slots    [][2]int `json:"slots"`
	Atomic   bool     `json:"atomic"` // false: key by key
	State    string   `json:"state"`
	Message  string   `json:"message,omitempty"`
	Progress *float64 `json:"progress"` // the share of the keys that has been sent, 0 to 1; nil: unknown
}

// SlowEntry is an entry of a node's slow log. Bytes that are not printable UTF-8 are escaped, as \xff.
type SlowEntry struct {
	Node         string   `json:"node"`
	ID           int64    `json:"id"`
	Time         int64    `json:"time"`
	Microseconds int64    `json:"duration_us"`
	Arguments    []string `json:"arguments"`
	Client       string   `json:"client"`
	ClientName   string   `json:"client_name"`
}

// Sample is one point of the charts. A nil value is unknown or undefined.
type Sample struct {
	Time            int64    `json:"time"`
	Commands        *float64 `json:"commands_per_second"`         // of primaries
	ReplicaCommands *float64 `json:"replica_commands_per_second"` // includes replicated writes
	Latency         *float64 `json:"latency_us"`                  // the mean execution time of a command on primaries
	Memory          *int64   `json:"used_memory"`                 // of primaries
	HitRate         *float64 `json:"hit_rate"`                    // 0 to 1
}

// SlotMetric is what the slot map can show besides owners.
type SlotMetric string

const (
	SlotKeys   SlotMetric = "keys"
	SlotMemory SlotMetric = "memory" // bytes
	SlotLoad   SlotMetric = "load"   // microseconds of command execution per second
)

// SlotValues has one metric of all slots.
type SlotValues struct {
	Time   int64      `json:"time"`
	Metric SlotMetric `json:"metric"`
	// Values is indexed by slot, with -1 for unknown. It is empty until the nodes have been asked.
	Values []float64 `json:"values"`
	// Estimated means that some primaries lack cluster-slot-stats-enabled, so their memory was divided by key count,
	// and their load by the number of commands.
	Estimated bool `json:"estimated"`
}

package health

import (
	"net"
	"strconv"
	"strings"

	"clusternode/internal/storage/compression"
)

// Facts describe one node. The zero value is a healthy standalone primary.
type Facts struct {
	Stall                string // why it cannot execute commands
	Loading, Recovering  bool
	ScriptBusy           bool
	FunctionBusy         bool // the busy script is known to be a function
	Paused, ShuttingDown bool
	Clients, MaxClients  int64
	Memory, MaxMemory    int64 // the bytes that count toward the limit, and the limit
	CanEvict             bool  // the policy allows it, and there are such keys
	CanCompress          bool  // value-compression may still make room
	TooFewReplicas       bool  // for min-replicas-to-write
	MinReplicas          int64 // its value, if known
	GoodReplicas         int64 // those that count for it
	RDBFailed            bool
	WriteLogFailed       bool
	AOFError             string
	AOFRewriteFailed     bool
	AOFBehind            bool // writes wait for the AOF
	RefusesOwnMasterauth bool // a node with its users would not accept it as a replica
	Replica              bool
	Link                 Link       // of a replica
	Followers            []Follower // the replicas that are online
	RefusedReplica       string     // why it refuses a replica that lacks a data type
	Synchronous          bool       // the shard has cluster-durability sync
	InSync               bool
	InSyncReplicas       int
	WaitsFor             string // what synchronous replication waits for
	Down                 string // why cluster_state is fail
	Uncovered            int    // the slots that nobody serves although it is ok
	ProxyUnreachable     string // the node to which the proxy cannot open a link, and why
	Rival                string // a replica whose data this restarted primary cannot compare with its own
	RecoveryWaitsFor     string // what this restarted primary waits for
	ReplicaAhead         string // outside a cluster: the replica with the writes that this primary has lost
	Superseded           bool   // with ReplicaAhead: the primary has accepted other writes since
	AwaitsPrimary        bool   // it is the best replica of a failed primary, but has only loaded its files
	DiskHangs            bool
	Starved              bool // its cluster timers run late
	NodesConfError       string
	NoFailover           bool // cluster-replica-no-failover
	Voters               int  // the fixed voters, or else the primaries with slots; 0 outside a cluster
	FixedVoters          bool
	Witness              bool
	Slotless             bool // a cluster primary without slots
	Spare                bool // a primary to which the autopilot has given no slots
	Autopilot            Autopilot
	Shared               Shared
	Standby              Standby
	Tenants              Tenants
	Archive              Archive
	Retained             Retained
	FullSync             FullSync
	Expiration           Expiration
	Compression          compression.Status
	Search               Search
	Certificate          Certificate
	Layout               *Layout // of the cluster; may be nil
	Unlinked, OpenSlots  int     // nodes that it suspects; slots that are migrating or importing
	MovingKeys           bool    // a MIGRATE is running
	OtherPinning         string  // a member that has another cluster-pinned-from
	Directory            Directory
	PrimaryWentBack      bool // its primary has restarted with an older state
	CannotVote           bool // it is a voter that has lost its state or cannot write to its disk
}

// Link is a replica's connection to its primary.
type Link struct {
	Up       bool
	Syncing  bool   // it is connecting or resynchronizing, and has not failed at that
	Failure  string // why the last attempt failed, if known
	Diverged string // the command that it could not apply
	Refusal  string // why it keeps its data instead of taking a snapshot
	Ahead    bool   // it has writes that its primary has lost in a crash, outside a cluster
	NoRoom   bool   // Failure says that it has no room for the snapshot
	NoMemory bool   // with NoRoom: the cause is its memory, and not its disk

	ResyncsItself bool   // it has diverged, and the autopilot lets it resynchronize without an operator
	NotRetained   string // why it could not retain its data for that

	FarBehind  bool // it lacks too much of the stream to be ready
	QueueFull  bool // it cannot acknowledge more writes until it has applied some
	Mismatch   bool // the last verification found a difference
	Unverified bool // scheduled verifications do not finish
}

// Follower is a replica as its primary sees it.
type Follower struct {
	Address       string
	SilentSeconds int64
	BehindBytes   int64
	Standby       bool // in another region; it reports its own lag
}

// Evicts reports whether a maxmemory-policy has keys to evict.
func Evicts(policy string, keys, expires int64) bool {
	return strings.HasPrefix(policy, "allkeys") && keys > 0 || strings.HasPrefix(policy, "volatile") && expires > 0
}

// fields are the lines of an INFO reply, or the parts of one line.
type fields map[string]string

func split(text, between, sign string) fields {
	f := fields{}
	for part := range strings.SplitSeq(text, between) {
		if name, value, ok := strings.Cut(strings.TrimSpace(part), sign); ok {
			f[name] = value
		}
	}
	return f
}

func (f fields) number(name string) int64 {
	n, _ := strconv.ParseInt(f[name], 10, 64) // 0 if it is missing
	return n
}

// FromInfo takes what the default sections of INFO tell. They say nothing about the cluster.
func FromInfo(info string) Facts {
	in := split(info, "\n", ":")
	replicas := in.number("connected_slaves") + in.number("connected_standbys") + in.number("connected_stream_readers")
	f := Facts{
		Stall: in["execution_stalled_reason"], Loading: in["loading"] == "1", ShuttingDown: in["shutdown_in_milliseconds"] != "",
		Paused:     in["paused_actions"] == "write" || in["paused_actions"] == "all",
		Clients:    in.number("connected_clients") + replicas + in.number("cluster_connections"),
		MaxClients: in.number("maxclients"),
		Memory:     in.number("used_memory") - in.number("mem_not_counted_for_evict"), MaxMemory: in.number("maxmemory"),
		RDBFailed:        in["rdb_last_bgsave_status"] == "err",
		AOFRewriteFailed: in["aof_enabled"] == "1" && in["aof_last_bgrewrite_status"] == "err",
		Replica:          in["role"] == "slave",
		Link:             Link{Up: in["master_link_status"] == "up", Syncing: in["master_sync_in_progress"] == "1", Diverged: in["replica_diverged_command"]},
		Synchronous:      in["cluster_durability"] != "", InSync: in["in_sync_member"] == "1",
		InSyncReplicas: int(in.number("in_sync_replicas")), WaitsFor: in["in_sync_waiting_for"],
	}
	f.GoodReplicas = in.number("min_slaves_good_slaves")
	if in["aof_last_write_status"] == "err" {
		f.AOFError = "see its log"
	}
	for name, value := range in {
		if strings.HasPrefix(name, "db") {
			db := split(value, ",", "=")
			f.CanEvict = f.CanEvict || Evicts(in["maxmemory_policy"], db.number("keys"), db.number("expires"))
		}
	}
	for _, r := range replicaLines(in) {
		if r["state"] == "online" {
			f.Followers = append(f.Followers, Follower{
				Address: net.JoinHostPort(r["ip"], r["port"]), SilentSeconds: r.number("lag"), BehindBytes: in.number("master_repl_offset") - r.number("offset"),
			})
		}
	}
	return f
}

func replicaLines(in fields) (lines []fields) {
	for i := 0; in["slave"+strconv.Itoa(i)] != ""; i++ {
		lines = append(lines, split(in["slave"+strconv.Itoa(i)], ",", "="))
	}
	return lines
}

// Attached reports whether a primary's INFO lists a replica with this port that is not online yet. A Redis replica does
// not show that it is waiting for its snapshot, but its primary does.
func Attached(primaryInfo string, port int) bool {
	for _, r := range replicaLines(split(primaryInfo, "\n", ":")) {
		if r.number("port") == int64(port) && r["state"] != "online" {
			return true
		}
	}
	return false
}

// FromReply takes the facts that an error reply gives away. It reports false for other errors.
func FromReply(reply string) (f Facts, known bool) {
	switch code, _, _ := strings.Cut(reply, " "); {
	case code == "LOADING":
		f.Loading = true
	case code == "BUSY":
		f.ScriptBusy = true
		f.FunctionBusy = strings.Contains(reply, "FUNCTION KILL")
	case code == "MASTERDOWN":
		f.Replica = true
	case strings.Contains(reply, "max number of clients"):
		f.Clients, f.MaxClients = 1, 1
	default:
		return f, false
	}
	return f, true
}

package info

import (
	"net/http"
	"time"

	"clusternode/config"
	"clusternode/gossip/member"
	"clusternode/internal/access/acl"
	"clusternode/internal/access/proxy"
	"clusternode/internal/appendonly"
	"clusternode/internal/command/core"
	"clusternode/internal/datasafety/lostwrites"
	"clusternode/internal/netx/listen"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/observe/health"
	"clusternode/internal/observe/hotkeys"
	"clusternode/internal/observe/latency"
	"clusternode/internal/observe/meminfo"
	"clusternode/internal/script"
	"clusternode/internal/search"
	"clusternode/internal/sentinel"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/internal/snapshot"
	"clusternode/internal/storage/archive"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/metrics"
	"clusternode/migration/transfer"
	"clusternode/pubsub"
	"clusternode/replication/failover"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
	"clusternode/replication/replstate"
	"clusternode/tracking"
)

// Node holds the sources of INFO: the services of a node, whole, so that a new field can read any of them.
// The server fills it once at startup. Only the fields that say so may be nil.
type Node struct {
	Version    string // the release of this project
	RunID      string
	StartTime  time.Time
	EventLoops bool // false if goroutines serve the connections

	Config   *config.Config
	Env      *core.Env
	Keyspace *keyspace.Keyspace
	Scripts  *script.Cache
	Search   *search.Service

	Counters *Counters
	Rates    *Rates
	Latency  *latency.Tracker
	Hotkeys  *hotkeys.Tracker

	Listeners *listen.Set
	ACL       *acl.Store
	Pause     *pausing.Pause
	PubSub    interface{ AllTopics(pubsub.Kind) int }
	Tracking  interface{ Totals() tracking.Totals }
	Proxy     *proxy.Proxy // nil without a proxy port

	Snapshots *snapshot.Service
	AOF       *appendonly.AOF
	WriteLog  *appendonly.WriteLog
	Archive   *archive.Service

	Repl     *replstate.State
	Primary  *primary.Primary // feeds this node's replicas
	Link     *replica.Link    // connects this node to its primary
	Failover *failover.Failover

	LostWrites *lostwrites.Guard

	Cluster  *member.Member // nil without cluster support
	Shared   *sharing.Service
	Migrate  *transfer.Keys
	Sentinel *sentinel.Sentinel // nil outside sentinel mode
}

// Host supplies what only the server knows, for one request. A method is called only if a requested field needs it.
type Host interface {
	// Totals returns the counters of all workers. The first call may wait for every event loop.
	Totals() *Totals
	// MaxBuffers returns the largest recent query buffer and output buffer of any client, in bytes. It may wait
	// like Totals.
	MaxBuffers() (input, output int)
	// LoopTime returns the CPU time of the event loops. It may wait like Totals.
	LoopTime() osproc.ThreadTime
	// CommandTimes returns the summed latency histograms, which the caller releases. It returns nil if the request
	// cannot wait for the event loops, and will be repeated.
	CommandTimes() *latency.Histograms

	// Memory measures the node's memory. housekeeping becomes the House field of the result.
	Memory(housekeeping *keyspace.HouseStats) meminfo.Usage
	// TimeOverMaxmemory returns how long used memory has exceeded maxmemory, in total and in the current period.
	TimeOverMaxmemory() (total, current time.Duration)
	// Clients counts the clients that are blocked, subscribed or tracking keys.
	Clients() ClientCounts

	// Health checks the node, as a replica or as a primary. It works during a stall.
	Health(isReplica bool) *health.Report
	// UnsavedUsers returns the names of the users that a restart would change. It may read files.
	UnsavedUsers() []string
	// SynchronousReplica reports whether the node is a replica of a synchronous shard, which refuses all writes.
	SynchronousReplica() bool
	// Stall returns why the node cannot execute commands, or "" if it can.
	Stall() string
	// Shutdown reports whether a shutdown is in progress, and how many milliseconds its current wait has left.
	Shutdown() (inProgress bool, millisLeft int64)
}

// ClientCounts are numbers of clients that the server maintains for its own decisions.
type ClientCounts struct {
	Blocked  int64 // in a blocking command, in SHUTDOWN or paused
	PubSub   int64
	Tracking int64
}

// Request describes one INFO command.
type Request struct {
	Host       Host
	Now        int64 // Unix time in milliseconds
	Standalone bool  // the client sees the cluster as one standalone primary, as clients of the proxy do
}

// AppendInfo appends the text of INFO [section ...] to b.
func (n *Node) AppendInfo(b []byte, request Request, sections ...string) []byte {
	s := samplePool.Get().(*sample)
	s.Node, s.Request = n, request
	b = n.table().Info(b, s, sections...)
	*s = sample{}
	samplePool.Put(s)
	return b
}

// MetricsHandler returns the handler of the Prometheus page. It calls newHost once for each scrape. Only the
// page for a login names tenants.
func (n *Node) MetricsHandler(newHost func() Host, loggedIn bool) http.Handler {
	return metrics.Handler(n.table(), func() *sample {
		request := Request{Host: newHost(), Now: time.Now().UnixMilli()}
		return &sample{Node: n, Request: request, scrape: true, anonymous: !loggedIn}
	})
}

func (n *Node) table() *metrics.Registry[*sample] {
	if n.Sentinel != nil {
		return sentinelTable
	}
	return nodeTable
}

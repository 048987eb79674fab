package cluster

import (
	"time"

	"clusternode/slots"
)

// EndpointType is cluster-preferred-endpoint-type.
type EndpointType uint8

const (
	EndpointIP EndpointType = iota
	EndpointHostname
	EndpointUnknown
)

// Config is what the machine is told by the node's configuration. All of it
// may change at run time, see Machine.Configure.
type Config struct {
	NodeTimeout time.Duration // cluster-node-timeout, "T"

	// Where the node listens; 0 means it does not.
	Port, TLSPort, BusPort int

	// The announce directives; "" and 0 are unset.
	AnnounceIP                                     string
	AnnouncePort, AnnounceTLSPort, AnnounceBusPort int
	AnnounceHostname, AnnounceHumanNodename        string
	AnnounceClients                                ClientEndpoints
	ShardName                                      string // cluster-shard-name
	Zone                                           string // availability-zone
	PreferredEndpoint                              EndpointType
	Outer                                          [MaxListeners]slots.Endpoint // cluster-listener
	RequireFullCoverage, AllowReadsWhenDown        bool
	AllowReplicaMigration, ReplicaNoFailover       bool
	ValidityFactor                                 int           // cluster-replica-validity-factor; 0: no limit
	ReplicaPing                                    time.Duration // repl-ping-replica-period
	Migration                                      Migration     // nil: replicas stay where they are
	MigrationBarrier                               int           // cluster-migration-barrier
	// Wall is the unix time in milliseconds at the moment that the machine's
	// clock calls 0; only CLUSTER NODES and nodes.conf show it.
	Wall int64

	Durability        Mode // cluster-durability; with 0, the node behaves as release 0.6.0 with async
	Cache             bool // it has a maxmemory and an allkeys-* policy
	MinInSyncReplicas int  // cluster-min-in-sync-replicas

	Archive bool // archive-url is set

	ManualFailoverTimeout time.Duration // cluster-manual-failover-timeout; 0: 5 seconds
	BlacklistTTL          time.Duration // cluster-blacklist-ttl

	Voters  int  // cluster-voters
	Witness bool // cluster-witness

	Region       string // cluster-region
	ActiveRegion string // cluster-active-region

	Autopilot AutopilotConfig

	// Databases is cluster-databases; 0 means 1.
	Databases int
	// Pinning is cluster-pinned-from: see pinning.go.
	Pinning slots.Pinning
	// Keyspace is needed only with several databases: see openslots_databases.go.
	Keyspace Keyspace

	// Listen limits the addresses that the node may learn as its own; nil: no limit.
	Listen *ListenAddrs

	// Lock identifies the exclusive lock that the process holds on its directory, so that no two running processes
	// have the same value; 0: unknown. Only New reads it. See restart_early.go.
	Lock uint64
}

// wall is a time of the machine's clock as unix milliseconds.
func (c *Config) wall(t time.Duration) int64 { return c.Wall + t.Milliseconds() }

// handshakeTimeout is how long a MEET is retried.
func (c *Config) handshakeTimeout() time.Duration { return max(c.NodeTimeout, time.Second) }

// heartbeatEvery is the interval between heartbeats to the voters.
func (c *Config) heartbeatEvery() time.Duration { return max(c.NodeTimeout/10, minHeartbeat) }

const minHeartbeat = 10 * time.Millisecond

// tickEvery is how often Tick wants to be called.
func (c *Config) tickEvery() time.Duration {
	return min(max(c.NodeTimeout/20, 5*time.Millisecond), 100*time.Millisecond)
}

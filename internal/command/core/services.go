package core

import (
	"time"

	"clusternode/cluster"
	"clusternode/config"
)

// Cluster is what commands ask of the cluster. Its methods may be called from
// any goroutine.
type Cluster interface {
	// View is the current view; it never changes.
	View() *cluster.View
	// Do runs f on the goroutine that owns the machine, executes what it led
	// to, and returns f's error, or that of saving nodes.conf. It waits for
	// the disk, but never for an executor, a slot or the gate.
	Do(f func(m *cluster.Machine, now time.Duration) error) error
	// Hold makes the calls of Do until release one step, which nothing that the
	// other nodes say can come between.
	Hold() (release func())
	// Links lists the links of the bus.
	Links() []cluster.LinkInfo
	// LinkStats is what the bus links count.
	LinkStats() cluster.LinkStats
}

// ConfigStore is what CONFIG asks of the node.
type ConfigStore interface {
	// Get returns the directives that match the patterns.
	Get(patterns ...string) []config.Pair
	// Set changes all of the directives or none, for the client of the Ctx; its
	// error is replied behind "ERR ", except for config.ErrLoading.
	Set(c *Ctx, pairs []config.Pair) error
	// Rewrite writes the values into the configuration file.
	Rewrite() error
	// ResetStat zeroes the statistics of INFO. The world is stopped.
	ResetStat()
}

// Files are the files that have the node's data. The methods are called with the
// world stopped, unless they say otherwise.
type Files interface {
	// Save writes the dump file.
	Save() error
	// Reload loads the dump file. With flush its data takes the place of all that
	// there is, else it is added; merge lets its keys replace others of the same
	// name.
	Reload(flush, merge bool) error
	// LoadAOF replaces the data by what the append-only file has. The world is not
	// stopped, and the caller has not entered the keyspace.
	LoadAOF() error
}

// Topics reports the numbers of subscriptions, from which the cost of a pub/sub command is estimated.
type Topics interface {
	// Listed is how many channels and shard channels have subscribers.
	Listed() int
	// Candidates is how many patterns a message to the channel is compared with.
	Candidates(channel []byte) int
	// Held is how many subscriptions the client has.
	Held(c *Client) int
}

// StreamReplicas knows which stream commands the node's replicas can apply.
type StreamReplicas interface {
	// AdmitExtendedStream is called before a stream command of Redis 8.8 is replicated. It
	// names a replica that cannot apply it, or returns "". A command that is replayed, from
	// the primary or the AOF, is always admitted.
	AdmitExtendedStream(replayed bool) (oldReplica string)
}

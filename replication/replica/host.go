package replica

import (
	"context"
	"net"
	"sync"
	"time"

	"clusternode/config"
	"clusternode/internal/appendonly"
	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/replication/failover"
	"clusternode/replication/replstate"
)

// Options are the parts of the node that a Link uses. They are required unless they may be nil.
type Options struct {
	Keyspace  *keyspace.Keyspace
	Config    *config.Config
	Log       *redislog.Logger
	FS        vfs.FS
	Repl      *replstate.State
	Snapshots *snapshot.Service
	Failover  *failover.Failover
	AOFStats  func() appendonly.Stats
	AOF       *appendonly.AOF      // may be nil
	WriteLog  *appendonly.WriteLog // may be nil
	Host      Host
	Dataset   Dataset
	Tasks     *sync.WaitGroup // counts the link's goroutines; wait for it after Stop
	Stopping  <-chan struct{} // closed when shutdown begins
	Started   time.Time       // when the node started

	// ServedElsewhere reports whether other shards are known to have all keys that the node has. It may be nil.
	ServedElsewhere func() bool
	// LeftShard reports whether the keys are those of a shard that the node has left. It may be nil.
	LeftShard func() bool
	// Piloted reports whether the autopilot is on, and neither paused nor only observing. It may be nil, and must not
	// report true without [Link.SetCluster].
	Piloted func() bool
	// Leading reports whether the node is a primary that has replicas and may append to its stream. It may be nil.
	Leading func() bool
	// BeforeFullSync may wait briefly for readers of the stream, which a full resynchronization discards. It may be nil.
	BeforeFullSync func(context.Context)
	// ShuttingDown reports whether a shutdown is under way. Unlike after Stopping, it may still fail. It may be nil.
	ShuttingDown func() bool
	// IndexNotice is indexstate.State.Notice for the node's search indexes. It may be nil.
	IndexNotice func(last string) string
	// Compresses reports whether the node and its own replicas have value-compression on. It may be nil.
	Compresses func() bool
	// ClientActivity returns a number that changes whenever the node serves a client. ok is false if clients may see
	// the stream in other ways. It may be nil.
	ClientActivity func() (n int64, ok bool)
	// QueueLimit returns how many bytes the node may acknowledge before it has applied them, which may be 0.
	// It must not wait. It may be nil.
	QueueLimit func() int64
}

// Host is what a Link needs from the server to connect and to report its progress.
type Host interface {
	// These are called under the gate.

	// LinkChanged is called when the link has come up or gone down.
	LinkChanged()
	// SetIdentity replaces the replication IDs, from the current offset on.
	SetIdentity(replication.Identity)
	// DisconnectReplicas closes the connections of the node's own replicas.
	DisconnectReplicas(why string)

	// These are called with no lock held.

	// Dial connects to the primary within repl-timeout.
	Dial(ctx context.Context, addr string) (net.Conn, error)
	// LogHandshakeFailure logs a failed TLS handshake, at a limited rate.
	LogHandshakeFailure(what string, err error)
	// Port returns the TCP port that the node listens on.
	Port() int
	// PrimaryID returns the cluster node ID of the primary, or "" outside a cluster.
	PrimaryID() string
	// Synchronous reports whether the shard uses synchronous replication, or is about to.
	Synchronous() bool
	// MemberName returns the node's name for synchronous replication, or "" outside a cluster.
	MemberName() string
	// SyncedOffset returns the offset up to which the AOF is on disk, for REPLCONF ACK.
	SyncedOffset() int64
	// PauseEnds returns a channel that is closed when the client pause ends, or nil if there is none.
	PauseEnds() <-chan struct{}
	// NewApplier returns the Applier for one connection to the primary.
	NewApplier(*Input, net.Conn) Applier
}

// Dataset is what belongs to the node's data but lives outside the keyspace.
type Dataset interface {
	// These are called under the gate that replaces the data.

	// SetHollow says whether the keyspace is empty only because the primary's data has yet to be loaded.
	SetHollow(bool)
	// SetLibraries replaces the function libraries.
	SetLibraries([]script.StoredLibrary)
	// InvalidateTracking tells tracking clients that all keys have changed.
	InvalidateTracking()

	// These are called with no lock held.

	// ServeWaiting serves the clients that are blocked on keys which new data may have.
	ServeWaiting([]core.ReadyKey)
	// Expire removes those of the keys that have expired. It calls Link.ForgetExpiry for
	// each key that is gone or has no TTL.
	Expire([]ExpiringKey)
}

// Applier runs the commands of an Input. Its methods are called once per read from the
// connection, not once per command, and with no lock held.
type Applier interface {
	// Apply runs the complete commands and calls Input.PassOn for them; n bytes are new.
	// With again, it has stopped for a client pause and must be called after it.
	Apply(n int) (again bool, err error)
	// Need returns how many more bytes the incomplete command needs, if that is known.
	Need() int
	// Close is called when the connection has ended.
	Close()
}

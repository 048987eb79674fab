package transfer

import (
	"time"

	"clusternode/internal/netx"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// KeyHost is what MIGRATE needs from the node. Inside a transaction, every method but HoldWrites is called under the gate.
type KeyHost interface {
	// ClusterEnabled is cluster-enabled. It may be called under slot locks.
	ClusterEnabled() bool
	// Dialer returns a dialer that uses TLS if the directive tlsSwitch is on.
	Dialer(timeout time.Duration, tlsSwitch string) netx.Dialer
	// LogHandshakeFailure logs err if it is a failed TLS handshake.
	LogHandshakeFailure(what string, err error)
	// HoldWrites makes new writes to the slots wait until release. It does not wait for writes in progress.
	HoldWrites(set *slots.Set) (release func())
}

// Executor takes the locks for one MIGRATE command.
type Executor interface {
	// InGate reports whether the command runs under the gate, as it does in a transaction. It needs no slot locks then.
	InGate() bool
	// Locked calls f with the slots locked and the command's clock updated, and propagates the effects of f before it unlocks.
	// The slots are distinct and in ascending order. It is not called under the gate.
	Locked(set []slots.Slot, f func())
	// Unlocked releases the locks of the enclosing Locked while f runs. Under the gate it only calls f.
	Unlocked(f func())
}

// readmitter is an Executor of a node that can pause writes or lose a slot. The released interface lacks the method.
type readmitter interface {
	// Readmit reports whether a write to a locked slot must wait for a pause or a handover, and whether the slot has
	// another owner now. KeyHost.HoldWrites does not make it wait.
	Readmit(slot slots.Slot) (paused, lost bool)
}

// Keys runs the MIGRATE commands of a node.
type Keys struct {
	// Constant after Init.
	host     KeyHost
	repl     *replstate.State
	stopping <-chan struct{}
	open     *OpenSlots // set by its Init; nil without a cluster

	flights flights
	moves   moveConns
}

// Init prepares s for Migrate. Closing stopping ends each MIGRATE with an I/O error.
func (s *Keys) Init(host KeyHost, repl *replstate.State, stopping <-chan struct{}) {
	s.host, s.repl, s.stopping = host, repl, stopping
}

// InFlight reports whether MIGRATE is sending the key. Clients must not be redirected for such a key, even if it was deleted.
func (s *Keys) InFlight(db int, key []byte) bool { return s.flights.has(db, key) }

// Moving reports whether a MIGRATE is sending keys.
func (s *Keys) Moving() bool { return s.flights.flying.Load() > 0 }

// LimitSockets limits the connection cache to n connections, or to MaxCachedSockets if that is less.
func (s *Keys) LimitSockets(n int64) { s.moves.shortfall.Store(max(MaxCachedSockets-n, 0)) }

// CloseIdle closes the cached connections that have not been used recently.
func (s *Keys) CloseIdle() { s.moves.sweep(MaxCachedSockets) }

// Close closes all cached connections.
func (s *Keys) Close() { s.moves.sweep(0) }

// KeyStats are the metrics of MIGRATE.
type KeyStats struct {
	CachedSockets int64 // migrate_cached_sockets
}

// Stats returns the current metrics.
func (s *Keys) Stats() KeyStats { return KeyStats{CachedSockets: s.moves.len()} }

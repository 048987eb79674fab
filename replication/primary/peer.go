package primary

import (
	"net"

	"clusternode/internal/netx"
)

// Peer is a replica's connection as its writer goroutine sees it. Only that goroutine calls it, never under the gate.
type Peer interface {
	// Conn returns a connection that implements syscall.Conn or is from netx.Unpoll, or a *netx.TLSConn over one.
	Conn() net.Conn
	// Changed signals that the result of Gone may have changed.
	Changed() <-chan struct{}
	// Gone reports whether the connection is closed or must be.
	Gone() bool
	// OutputLimit returns client-output-buffer-limit for replicas: bytes, bytes and ns. 0 bytes are no limit.
	OutputLimit() (hard, soft, softFor int64)
	// OutputLimitExceeded counts and logs that the replica is disconnected for exceeding that limit.
	OutputLimitExceeded()
}

// Tune applies repl-disable-tcp-nodelay to a replica's connection.
func (p *Primary) Tune(nc net.Conn) {
	if t := netx.TCP(nc); t != nil {
		_ = t.SetNoDelay(!p.noDelayOff.True()) // fails on a closed connection
	}
}

package openfiles

import (
	"cmp"
	"math"
	"strconv"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/reserve"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/osproc"
)

// These limit the connections of each HTTP listener.
const (
	MetricsConns   = 8
	DashboardConns = 128 // a page uses one or two after it has loaded
)

// File descriptors that clients cannot have.
const (
	// baseFiles covers the standard streams, the Go runtime and the log (10), the RDB, AOF,
	// snapshot and configuration files that can be open together (13), the unix socket, the link to
	// the primary (3), and connections that are being rejected or handed to a goroutine.
	baseFiles = 32
	// loopFiles are the epoll set, the eventfd and the io_uring instance of an event loop.
	loopFiles = 3
	// MigrateFiles are for MIGRATE, which caches more connections only if descriptors are left over.
	MigrateFiles = 8
	// clusterFiles covers nodes.conf and its lock, a slot migration, and bus handshakes.
	clusterFiles = 16
	// dashboardFiles are the connections that poll 60 nodes for one user.
	dashboardFiles = 120
	// PeerFiles are the control link and the bulk link to another node.
	PeerFiles = 2
	// HandshakeFiles are for the TLS handshakes of clients.
	HandshakeFiles = 16
)

// Budget computes what a node needs from its current configuration.
type Budget struct {
	Config *config.Config
	Loops  bool // the node has event loops
}

// reserved is the number of descriptors that the configuration needs apart from clients and
// cluster bus links, which share maxclients.
func (b Budget) reserved() uint64 {
	c := b.Config
	addresses := len(c.Strings("bind"))
	n := baseFiles + MigrateFiles + reserve.Files + addresses
	if b.Loops {
		n += loopFiles * c.EventLoops()
	}
	if c.Bool("cluster-enabled") {
		n += clusterFiles + addresses*(1+len(c.ClusterListeners()))
	}
	if c.Int("tls-port") != 0 {
		n += HandshakeFiles + 2*addresses // each listener, and its connection that waits for a handshake
	}
	if c.Int("proxy-port") != 0 {
		n += addresses
	}
	if c.Int("proxy-tls-port") != 0 {
		n += 2 * addresses
	}
	if c.Int("metrics-port") != 0 {
		n += (1 + MetricsConns) * cmp.Or(len(c.Strings("metrics-bind")), addresses)
	}
	if c.Int("dashboard-port") != 0 {
		n += dashboardFiles + (1+DashboardConns)*cmp.Or(len(c.Strings("dashboard-bind")), addresses)
	}
	return uint64(n)
}

// Room is the number of descriptors for clients and cluster bus links.
func (b Budget) Room() int64 {
	limit, known := osproc.OpenFilesLimit()
	if !known {
		return math.MaxInt64
	}
	return int64(min(limit, math.MaxInt64)) - int64(b.reserved())
}

// Fit lowers maxclients at the start to what the system's limit of
// open files allows, and says so.
func (b Budget) Fit(log *redislog.Logger) error {
	limit, known := osproc.OpenFilesLimit()
	reserved := b.reserved()
	want := uint64(b.Config.Int("maxclients"))
	if !known || want+reserved <= limit {
		return nil
	}
	if limit <= reserved {
		return errtext.Phrase("Your current 'ulimit -n' of %d is not enough for the server to start. Please increase your open file limit to at least %d. Exiting.",
			limit, want+reserved)
	}
	fits := limit - reserved
	log.Warning("You requested maxclients of %d requiring at least %d max file descriptors.", want, want+reserved)
	log.Warning("Current maximum open files is %d. maxclients has been reduced to %d to compensate for low ulimit. If you need higher maxclients increase 'ulimit -n'.",
		limit, fits)
	return b.Config.Set([]config.Pair{{Name: "maxclients", Value: strconv.FormatUint(fits, 10)}}, true)
}

// CheckMaxClients refuses a CONFIG SET maxclients that the system's limit of
// open files does not allow.
func (b Budget) CheckMaxClients() error {
	limit, known := osproc.OpenFilesLimit()
	reserved := b.reserved()
	if !known || uint64(b.Config.Int("maxclients"))+reserved <= limit {
		return nil
	}
	return errtext.Phrase("The operating system is not able to handle the specified number of clients, try with %d", int64(limit)-int64(reserved))
}

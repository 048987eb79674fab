//go:build unix

package server

import (
	"cmp"
	"math"
	"strconv"

	"clusternode/config"
	"clusternode/internal/errtext"
	"clusternode/internal/observe/web"
	"clusternode/internal/sys/osproc"
	"clusternode/migration/transfer"
)

// File descriptors that clients cannot have.
const (
	// baseFiles covers the standard streams, the Go runtime and the log (10), the RDB, AOF,
	// snapshot and configuration files that can be open together (13), the unix socket, the link to
	// the primary, and connections that are being rejected or handed to a goroutine.
	baseFiles = 32
	// loopFiles are the epoll set and the eventfd of an event loop.
	loopFiles = 2
	// migrateFiles are for MIGRATE, which caches more connections only if descriptors are left over.
	migrateFiles = 8
	// clusterFiles covers nodes.conf and its lock, a slot migration, and bus handshakes.
	clusterFiles = 16
	// dashboardFiles are the connections that poll 60 nodes for one user.
	dashboardFiles = 120
	// peerFiles are the control link and the bulk link to another node.
	peerFiles = 2
)

// reservedFiles is the number of descriptors that the configuration needs apart from clients and
// cluster bus links, which share maxclients.
func (s *Server) reservedFiles() uint64 {
	c := s.cfg
	addresses := len(c.Strings("bind"))
	n := baseFiles + migrateFiles + addresses
	if !s.goroutines {
		n += loopFiles * int(c.Int("io-threads"))
	}
	if c.Bool("cluster-enabled") {
		n += clusterFiles + addresses*(1+len(c.ClusterListeners()))
	}
	if c.Int("tls-port") != 0 {
		n += handshakeFiles + 2*addresses // each listener, and its connection that waits for a handshake
	}
	if c.Int("metrics-port") != 0 {
		n += (1 + web.MaxConns) * cmp.Or(len(c.Strings("metrics-bind")), addresses)
	}
	if c.Int("dashboard-port") != 0 {
		n += dashboardFiles + (1+web.MaxDashboardConns)*cmp.Or(len(c.Strings("dashboard-bind")), addresses)
	}
	return uint64(n)
}

// budgetFiles divides the open files limit among clients and the MIGRATE connection cache.
func (s *Server) budgetFiles() {
	room := int64(math.MaxInt64)
	if limit, known := osproc.OpenFilesLimit(); known {
		room = clamp(limit) - int64(s.reservedFiles())
	}
	s.lim.connectionFiles.Store(room)
	spare := max(room-s.cfg.Int("maxclients"), 0)
	s.keyMoves.LimitSockets(migrateFiles + min(spare, transfer.MaxCachedSockets))
}

// hasFilesFor reports whether there are descriptors for that many clients. Every known node counts
// with all its links, so that clients cannot take the place of a link that is down or not yet open.
func (s *Server) hasFilesFor(clients int64) bool {
	room := s.lim.connectionFiles.Load()
	if s.bus != nil {
		room -= peerFiles * int64(s.bus.node.View().KnownNodes()-1)
	}
	return clients <= max(room, 1) // an operator must be able to connect
}

// fitOpenFiles lowers maxclients at the start to what the system's limit of
// open files allows, and says so.
func (s *Server) fitOpenFiles() error {
	limit, known := osproc.OpenFilesLimit()
	reserved := s.reservedFiles()
	want := uint64(s.cfg.Int("maxclients"))
	if !known || want+reserved <= limit {
		return nil
	}
	if limit <= reserved {
		return errtext.Phrase("Your current 'ulimit -n' of %d is not enough for the server to start. Please increase your open file limit to at least %d. Exiting.",
			limit, want+reserved)
	}
	fits := limit - reserved
	s.log.Warning("You requested maxclients of %d requiring at least %d max file descriptors.", want, want+reserved)
	s.log.Warning("Current maximum open files is %d. maxclients has been reduced to %d to compensate for low ulimit. If you need higher maxclients increase 'ulimit -n'.",
		limit, fits)
	return s.cfg.Set([]config.Pair{{Name: "maxclients", Value: strconv.FormatUint(fits, 10)}}, true)
}

// checkMaxClients refuses a CONFIG SET maxclients that the system's limit of
// open files does not allow.
func (s *Server) checkMaxClients() error {
	limit, known := osproc.OpenFilesLimit()
	reserved := s.reservedFiles()
	if !known || uint64(s.cfg.Int("maxclients"))+reserved <= limit {
		return nil
	}
	return errtext.Phrase("The operating system is not able to handle the specified number of clients, try with %d", int64(limit)-int64(reserved))
}

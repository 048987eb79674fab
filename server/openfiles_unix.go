//go:build unix

package server

import (
	"clusternode/internal/netx/openfiles"
	"clusternode/migration/transfer"
)

func (s *Server) files() openfiles.Budget {
	return openfiles.Budget{Config: s.cfg, Loops: !s.net.goroutines}
}

// budgetFiles divides the open files limit among clients and the MIGRATE connection cache.
func (s *Server) budgetFiles() {
	room := s.files().Room()
	s.lim.connectionFiles.Store(room)
	spare := max(room-s.cfg.Int("maxclients"), 0)
	s.keyMoves.LimitSockets(openfiles.MigrateFiles + min(spare, transfer.MaxCachedSockets))
}

// hasFilesFor reports whether there are descriptors for that many clients. Every known node counts
// with all its links, so that clients cannot take the place of a link that is down or not yet open.
func (s *Server) hasFilesFor(clients int64) bool {
	room := s.lim.connectionFiles.Load()
	if s.bus != nil {
		room -= openfiles.PeerFiles * int64(s.bus.node.View().KnownNodes()-1)
	}
	return clients <= max(room, 1) // an operator must be able to connect
}

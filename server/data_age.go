package server

import (
	"time"

	"clusternode/internal/vfs"
)

// cluster-replica-validity-factor limits the age of a replica's data: the time since it was
// last known to be current, which primaryLink.heard holds. The primary's stream renews it.
// A handshake or an unfinished full resynchronization does not.

// dataAge is how long the node's data may have been out of date.
func (s *Server) dataAge() time.Duration { return time.Duration(s.sinceStart() - s.link.heard.Load()) }

// noteFileAge makes the data that is loaded at startup as old as its file.
func (s *Server) noteFileAge(f vfs.File) {
	if info, err := f.Stat(); err == nil && info.ModTime().Unix() > 0 && !s.isLoaded() {
		s.link.heard.Store(min(int64(info.ModTime().Sub(s.start)), 0))
	}
}

// noteServing renews the data of a primary that holds its lease. The age matters once it is demoted.
func (s *Server) noteServing() {
	if now := s.sinceStart(); s.bus.node.Leased() > 0 && !s.busReplica() {
		s.link.heard.Store(now)
	}
}

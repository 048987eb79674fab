package server

import "clusternode/cluster"

// clusterUsage runs on the driver's goroutine, and takes no lock that a command may hold for long.
func (s *Server) clusterUsage() cluster.Usage {
	return cluster.Usage{Empty: s.isLoaded() && s.ks.LastUsedDB() < 0, UsedMemory: s.overBy(0), MaxMemory: s.lim.maxMemory.Load()}
}

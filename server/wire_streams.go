package server

import "clusternode/cluster"

// oldStreamReplica implements command.Env.OldStreamReplica. The cluster bus also
// knows of replicas that are disconnected.
func (s *Server) oldStreamReplica() string {
	if s.bus != nil {
		if id := s.bus.node.View().ReplicaWithout(cluster.CapExtendedStreams); id != "" {
			return id
		}
	}
	return s.primary.ReplicaWithoutExtendedStreams()
}

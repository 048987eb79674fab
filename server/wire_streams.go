package server

import "clusternode/cluster"

// admitExtendedStream implements command.Env.AdmitExtendedStream. The cluster bus also
// knows of replicas that are disconnected.
func (s *Server) admitExtendedStream(replayed bool) (oldReplica string) {
	if !replayed {
		if s.bus != nil {
			oldReplica = s.bus.node.View().ReplicaWithout(cluster.CapExtendedStreams)
		}
		if oldReplica == "" {
			oldReplica = s.primary.ReplicaWithoutExtendedStreams()
		}
	}
	if oldReplica == "" {
		s.primary.NoteExtendedStreamCommand()
	}
	return oldReplica
}

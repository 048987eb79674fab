package server

import "clusternode/cluster"

// streamReplicas implements command.StreamReplicas.
type streamReplicas struct{ s *Server }

// AdmitExtendedStream also asks the cluster bus, which knows of replicas that are disconnected.
func (r streamReplicas) AdmitExtendedStream(replayed bool) (oldReplica string) {
	s := r.s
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

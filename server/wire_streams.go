package server

import (
	"clusternode/cluster"
	"clusternode/internal/datatype"
)

// streamReplicas implements command.StreamReplicas and command.TypeReplicas.
type streamReplicas struct{ s *Server }

// AdmitExtendedStream also asks the cluster bus, which knows of replicas that are disconnected.
func (r streamReplicas) AdmitExtendedStream(replayed bool) (oldReplica string) {
	s := r.s
	if !replayed {
		if s.bus != nil {
			oldReplica = s.bus.node.View().ReplicaWithout(cluster.CapExtendedStreams)
		}
		if oldReplica == "" {
			oldReplica = s.repl.primary.ReplicaWithoutExtendedStreams()
		}
	}
	if oldReplica == "" {
		s.repl.primary.NoteExtendedStreamCommand()
	}
	return oldReplica
}

// AdmitType asks the cluster bus too.
func (r streamReplicas) AdmitType(t *datatype.Type, replayed bool) (oldReplica string) {
	if r.s.bus != nil && !replayed {
		if id := r.s.bus.node.View().ReplicaWithout(cluster.CapDataTypes); id != "" {
			return id
		}
	}
	return r.s.repl.primary.AdmitType(t, replayed)
}

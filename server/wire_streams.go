package server

import (
	"clusternode/cluster"
	"clusternode/internal/datatype"
)

// streamReplicas implements core.StreamReplicas and core.TypeReplicas.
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

// capabilityOf returns the capability with which a node announces a type on the cluster bus.
func capabilityOf(t *datatype.Type) cluster.Capabilities {
	switch t.Name {
	case "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE":
		return cluster.CapSketches
	case "trietype0":
		return cluster.CapSearch
	case "TSDB-TYPE":
		return cluster.CapTimeSeries
	}
	return cluster.CapDataTypes
}

// AdmitType asks the cluster bus too.
func (r streamReplicas) AdmitType(t *datatype.Type, replayed bool) (oldReplica string) {
	if r.s.bus != nil && !replayed {
		if id := r.s.bus.node.View().ReplicaWithout(capabilityOf(t)); id != "" {
			return id
		}
	}
	return r.s.repl.primary.AdmitType(t, replayed)
}

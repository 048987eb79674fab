package primary

import "clusternode/internal/storage/compression"

// NoteCompression takes the arguments of a REPLCONF ACK, which may tell that the replica has changed value-compression.
func (r *Replica) NoteCompression(args [][]byte) {
	if on, ok := compression.ParseNotice(args); ok {
		r.compresses.Store(on)
	}
}

// CompressingReplicas says for each replica and standby, by name, whether it compresses values. It leaves out tools,
// which hold no data set.
func (p *Primary) CompressingReplicas() map[string]bool {
	replicas := map[string]bool{}
	for _, r := range p.replicas.all() {
		if r.about.Port != 0 && !r.about.RDBOnly {
			replicas[r.name] = r.compresses.Load()
		}
	}
	return replicas
}

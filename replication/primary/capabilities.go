package primary

// ReplicaWithoutExtendedStreams returns the name of a connected replica that cannot apply the
// stream commands of Redis 8.8, or "".
func (p *Primary) ReplicaWithoutExtendedStreams() string {
	for _, r := range p.replicas.all() {
		if !r.about.RDBOnly && !r.about.MayHaveExtendedStreams() {
			return r.name
		}
	}
	return ""
}

package server

import "clusternode/internal/netx"

// tune sets what a replica's socket shall be like.
func (k *stream) tune() {
	if t := netx.TCP(k.nc); t != nil {
		_ = t.SetNoDelay(!k.s.repl.noDelayOff.True()) // fails on a closed connection
	}
}

// endReplica is for a connection whose writer ends.
func (k *stream) endReplica() {
	k.mu.Lock()
	r := k.replica
	k.mu.Unlock()
	if r != nil {
		r.end()
	}
}

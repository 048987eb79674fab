package server

import (
	"clusternode/cluster"
	"clusternode/gossip"
	"clusternode/internal/command/core"
	"clusternode/internal/script/store"
)

// placeProxiedScripts waits for the script caches of other nodes and compiles a tenant's libraries, if the command needs
// them. It leaves the event loop for that, and holds no slot.
func placeProxiedScripts(w *worker, c *conn, spec *core.Spec, args [][]byte) verdict {
	if tenant := c.scope.tenantScripts(); mustLoadFunctions(tenant, spec, c.multi) && !c.scope.getsBusy() {
		if w.l != nil {
			w.offload(c, args)
			return finished
		}
		w.x.Leave()
		tenant.LoadFunctions()
		w.x.Enter()
	}
	replicator := c.scope.scripts()
	var needs store.Needs
	if spec == w.s.specs.exec {
		for _, q := range c.multi {
			needs.Add(replicator, q.spec, q.args)
		}
	} else if !c.Has(core.ClientMulti) {
		needs.Add(replicator, spec, args)
	}
	// A paused command must wait on its loop, where it ends with its client. It comes here again after the pause.
	paused := needs.Any() && len(needs.Fetch) == 0 && w.s.pause.holds(w.cx.Now, spec, c)
	if !needs.Any() || paused || w.inGate || c.scope.getsBusy() {
		return w.place(c, spec, args)
	}
	if w.l != nil {
		w.offload(c, args)
		return finished
	}
	if len(needs.Fetch) > 0 {
		w.x.Leave()
		replicator.Fetch(needs.Fetch)
		w.x.Enter()
	}
	v := w.place(c, spec, args)
	if needs.Wait && v == finished {
		w.x.Leave()
		replicator.Wait()
		w.x.Enter()
	}
	return v
}

// scriptPeers lists the nodes that replicate the scripts of proxy clients.
func (s *Server) scriptPeers() (peers []store.Peer) {
	regions := s.bus.node.View().Regions()
	for _, p := range s.bus.node.Peers(cluster.CapScripts) {
		if regions.Distant(p.ID()) {
			peers = append(peers, store.Standby{Peer: p})
		} else {
			peers = append(peers, p)
		}
	}
	return peers
}

func (t *scripting) answerPeer(from gossip.Peer, request []byte) []byte {
	return t.tenants.Answer(from, request)
}

package backup

import (
	"fmt"
	"slices"
	"time"

	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// Slots may migrate during a restore: the autopilot rebalances as soon as fix has reassigned those of a lost shard. MOVED
// is followed only to a node that was a primary at the start of the pass. Any other owner needs another pass.

// maxRedirections bounds the MOVED replies for one command.
const maxRedirections = 16

// byOwner splits the commands that a node has redirected. It asks that node for the owners' IDs, because MOVED may have
// a hostname or no endpoint.
func (r *restorer) byOwner(n *topology.Node, moved *batch) (map[*sender]*batch, error) {
	text, err := n.Conn.Text("CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	peers, err := topology.ParseNodes(text)
	if err != nil {
		return nil, err
	}
	owned := map[string]*slots.Set{}
	for i := range peers {
		owned[peers[i].ID] = &peers[i].Slots
	}
	parts := map[*sender]*batch{}
	for i := range moved.keys {
		key := moved.key(i)
		slot := moved.keys[i].slot
		at := slices.IndexFunc(r.senders, func(s *sender) bool { return owned[s.to.ID] != nil && owned[s.to.ID].Has(slot) })
		if at < 0 {
			return nil, fmt.Errorf("%q: slot %d has moved from %s to a new primary: %w", key, slot, n.Addr, errSlotsMoved)
		}
		owner := r.senders[at]
		if parts[owner] == nil {
			parts[owner] = &batch{db: moved.db}
		}
		parts[owner].add(moved, i)
	}
	return parts, nil
}

// deliver sends a batch, and forwards the commands whose slots have moved. unsure has the keys whose reply was lost.
func (r *restorer) deliver(to *sender, b *batch, unsure map[string]bool, redirections int) error {
	if redirections > maxRedirections {
		return fmt.Errorf("%q was redirected more than %d times: the nodes disagree about its slot", b.key(0), maxRedirections)
	}
	moved := &batch{db: b.db}
	var parts map[*sender]*batch
	db := b.db
	if r.found.isPlanned(db) {
		db = 0
	}
	to.using.Lock()
	err := to.to.InDatabase(db, func() error { return r.exchange(to, b, unsure, moved) })
	if err == nil && len(moved.keys) > 0 {
		parts, err = r.byOwner(to.to, moved)
	}
	to.using.Unlock()
	if err != nil {
		return err
	}
	for next, rest := range parts {
		time.Sleep(time.Duration(redirections) * topology.PollEvery) // A second redirection means that the nodes do not agree yet.
		if err := r.deliver(next, rest, unsure, redirections+1); err != nil {
			return err
		}
	}
	return nil
}

// acceptedVersions asks a primary which payloads it takes. The result is nil if it has no slots to ask with.
func acceptedVersions(n *topology.Node) ([]int, error) {
	for redirections := 0; !n.Slots.Empty(); redirections++ {
		versions, err := dumpconv.Accepted(n.Conn, &n.Slots)
		if !isMoved(err) || redirections == maxRedirections {
			return versions, err
		}
		if err := n.Refresh(); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

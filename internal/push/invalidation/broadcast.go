package invalidation

import (
	"slices"
	"sync"
	"time"

	clientcmd "clusternode/internal/command/client"
	"clusternode/tracking"
)

// housekeepingChanges are the changed keys for BCAST that no worker has collected.
type housekeepingChanges struct {
	mu      sync.Mutex
	changes tracking.Changes // guarded by mu
}

// collectHousekeeping records a change without a worker. Housekeeping has no rounds, so a timer sends the changes.
func (s *Service[C, O]) collectHousekeeping(space *tracking.Space, key []byte) {
	h := &s.housekeeping
	h.mu.Lock()
	defer h.mu.Unlock()
	scheduled := h.changes.Any()
	h.changes.Add(&space.Prefixes, key, 0)
	if !scheduled && h.changes.Any() {
		time.AfterFunc(time.Millisecond, s.BroadcastHousekeeping)
	}
}

// BroadcastHousekeeping sends the changes that were made without a worker. A timer calls it soon after each of them.
func (s *Service[C, O]) BroadcastHousekeeping() {
	h := &s.housekeeping
	h.mu.Lock()
	defer h.mu.Unlock()
	s.Broadcast(nil, &h.changes)
}

// Broadcast sends the collected changes to the clients of their prefixes, and empties the collection.
func (s *Service[C, O]) Broadcast(w Worker[C, O], changes *tracking.Changes) {
	changes.Take(func(p *tracking.Prefix, keys []tracking.Key) { s.broadcastPrefix(w, p, keys) })
}

// broadcastPrefix sends the changed keys of one prefix. A client with NOLOOP that has changed some of them gets a
// message without those.
func (s *Service[C, O]) broadcastPrefix(w Worker[C, O], p *tracking.Prefix, keys []tracking.Key) {
	to := p.Clients()
	if len(to) == 0 {
		return
	}
	if writers := s.noLoopWriters(keys, to); len(writers) > 0 {
		to = slices.DeleteFunc(slices.Clone(to), func(id tracking.Client) bool { return writers[id] })
		for id := range writers {
			if push := keysPush(keys, id); push != nil {
				s.send(w, &notice{to: []tracking.Client{id}, kind: ofPrefix, push: push})
			}
		}
	}
	if len(to) > 0 {
		s.send(w, &notice{to: to, kind: ofPrefix, push: keysPush(keys, 0)})
	}
}

// noLoopWriters returns those of the sorted clients that have NOLOOP and have changed some of the keys.
func (s *Service[C, O]) noLoopWriters(keys []tracking.Key, clients []tracking.Client) map[tracking.Client]bool {
	var writers map[tracking.Client]bool
	var last tracking.Client
	for i := range keys {
		by := keys[i].By
		if by == 0 || by == last {
			continue
		}
		last = by
		if _, tracksPrefix := slices.BinarySearch(clients, by); !tracksPrefix {
			continue
		}
		if t := s.clients.find(by); t == nil || t.state.Mode()&clientcmd.TrackingNoLoop == 0 {
			continue
		}
		if writers == nil {
			writers = make(map[tracking.Client]bool)
		}
		writers[by] = true
	}
	return writers
}

// keysPush returns the message for the keys, or nil if there are none. It omits those that the client except has
// changed, unless except is 0.
func keysPush(keys []tracking.Key, except tracking.Client) []byte {
	n, size := 0, 0
	for i := range keys {
		if except == 0 || keys[i].By != except {
			n++
			size += len(keys[i].Name) + 16
		}
	}
	if n == 0 {
		return nil
	}
	w := pushWriter(size)
	w.Array(n)
	for i := range keys {
		if except == 0 || keys[i].By != except {
			w.Bulk(keys[i].Name)
		}
	}
	return w.Buf
}

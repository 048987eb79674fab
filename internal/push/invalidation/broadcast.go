package invalidation

import (
	"bytes"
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
func (s *Service[C, O]) collectHousekeeping(space *tracking.Space, db int, key []byte) {
	h := &s.housekeeping
	h.mu.Lock()
	defer h.mu.Unlock()
	scheduled := h.changes.Any()
	h.changes.Add(&space.Prefixes, db, key, 0)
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

// audience selects the keys of a broadcast that some clients get. The zero value selects all.
type audience struct {
	reader Reader          // nil if they may read all keys
	except tracking.Client // a client with NOLOOP, whose own changes are left out, or 0
}

func (a audience) gets(k *tracking.Key) bool {
	return (a.except == 0 || k.By != a.except) && (a.reader == nil || a.reader.MayReadIn(k.DB, k.Name))
}

// broadcastPrefix sends the changed keys of one prefix. Clients that get the same keys share a message.
func (s *Service[C, O]) broadcastPrefix(w Worker[C, O], p *tracking.Prefix, keys []tracking.Key) {
	clients := p.Clients()
	writers := s.noLoopWriters(keys, clients)
	audiences := map[audience][]tracking.Client{}
	for _, id := range clients {
		t := s.clients.find(id)
		if t == nil {
			continue
		}
		a := audience{reader: s.host.Describe(t.conn).Reader}
		if writers[id] {
			a.except = id
		}
		audiences[a] = append(audiences[a], id)
	}
	for a, to := range audiences {
		if push := keysPush(keys, a); push != nil {
			s.send(w, &notice{to: to, kind: ofPrefix, push: push})
		}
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

// keysPush returns the message for an audience, or nil if it gets none of the sorted keys.
func keysPush(keys []tracking.Key, a audience) []byte {
	names, size := make([][]byte, 0, len(keys)), 0
	for i := range keys {
		name := keys[i].Name
		repeated := len(names) > 0 && bytes.Equal(names[len(names)-1], name) // in another database
		if !repeated && a.gets(&keys[i]) {
			names = append(names, name)
			size += len(name) + 16
		}
	}
	if len(names) == 0 {
		return nil
	}
	w := pushWriter(size)
	w.Array(len(names))
	for _, name := range names {
		w.Bulk(name)
	}
	return w.Buf
}

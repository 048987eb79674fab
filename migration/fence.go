package migration

import (
	"sync"

	"clusternode/slots"
)

// Fence lets the target of a key-by-key migration refuse what a source sent before it settled the slot. Such a request
// can be arbitrarily late, as when its sender was suspended and replaced. The zero value refuses no connection.
//
// A source checks its lease after the target has accepted its connection or issued its ticket, and before it uses them.
// So any successor raises the fence later than that.
type Fence struct {
	mu      sync.Mutex
	floor   int64 // for the slots that have no entry
	entries map[slots.Slot]fenceEntry
}

type fenceEntry struct {
	lastConnection int64
	ticket         uint64
}

// Raise refuses a slot's keys from the connections up to an ID, and replaces the slot's ticket with a random one.
func (f *Fence) Raise(slot slots.Slot, lastConnection int64, ticket uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.entries == nil {
		f.entries = map[slots.Slot]fenceEntry{}
	}
	f.entries[slot] = fenceEntry{max(lastConnection, f.entries[slot].lastConnection), ticket}
}

// RaiseAll is Raise for all slots, without tickets. A promoted replica calls it, because it has not seen earlier calls.
func (f *Fence) RaiseAll(lastConnection int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.floor, f.entries = lastConnection, nil
}

// Refuses reports whether a connection may no longer restore keys of a slot.
func (f *Fence) Refuses(slot slots.Slot, connection int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return connection <= max(f.floor, f.entries[slot].lastConnection)
}

// Accepts reports whether a ticket is the slot's latest, which allows its holder to delete copies.
func (f *Fence) Accepts(slot slots.Slot, ticket uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	e, raised := f.entries[slot]
	return raised && e.ticket == ticket
}

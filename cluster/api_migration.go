package cluster

import (
	"time"

	"clusternode/slots"
)

// CanGive reports the error that keeps slots of this node from being moved to another one.
func (m *Machine) CanGive(now time.Duration, to string, set *slots.Set) error {
	m.at(now)
	return m.migration.canGive(to, set)
}

// Import lets keys of slots of another primary come in. Clients do not see them before the
// slots are this node's. The caller deletes what is there of an earlier time.
func (m *Machine) Import(now time.Duration, from string, set *slots.Set) error {
	m.at(now)
	return m.migration.beginImport(from, set)
}

// EndImport gives up slots that come in: their keys are deleted. Too late for those that
// are claimed already: what becomes of them the machine says by itself.
func (m *Machine) EndImport(now time.Duration, set *slots.Set) {
	m.at(now)
	m.migration.endImport(set)
}

// Take asks the source for slots whose keys are all here.
func (m *Machine) Take(now time.Duration, from string, set *slots.Set) error {
	m.at(now)
	return m.migration.take(from, set)
}

// Offer lets another primary take slots: it has all of their keys, and writes to them wait.
func (m *Machine) Offer(now time.Duration, to string, set *slots.Set) error {
	m.at(now)
	return m.migration.offer(to, set)
}

// Retract takes an offer back. It reports false if it is too late: then the end of the move
// shows in the slot table.
func (m *Machine) Retract(now time.Duration) bool {
	m.at(now)
	return m.migration.retract()
}

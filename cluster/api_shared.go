package cluster

import (
	"time"

	"clusternode/internal/sharedstate"
)

// NextSharedFile returns what the file of the shared state must hold, if that has changed. The driver calls it after
// Ready, syncs the file in the background, and then calls SharedFileSaved.
func (m *Machine) NextSharedFile() (list []sharedstate.Held, due bool) {
	return m.sharing.nextSharedFile()
}

// SharedFileSaved ends the write of NextSharedFile. A failed one is repeated.
func (m *Machine) SharedFileSaved(now time.Duration, err error) {
	m.at(now)
	m.sharing.sharedFileSaved(err)
}

// Survey returns the inventories of all members, none of them older than since, the time of the first call.
func (m *Machine) Survey(now, since time.Duration) (list []Inventory, err error) {
	m.at(now)
	return m.sharing.runSurvey(since, true)
}

// SurveyForTenants is a Survey that sets Shared.AskedForTenants on the members. Unless all is true, it leaves out those
// that are disconnected, or do not answer within two seconds.
func (m *Machine) SurveyForTenants(now, since time.Duration, all bool) (list []Inventory, err error) {
	m.at(now)
	m.sharing.survey.askForTenants()
	return m.sharing.runSurvey(since, all)
}

// SetInventory takes what this node would share. surveys is Shared.Surveys from before it was collected.
func (m *Machine) SetInventory(now time.Duration, surveys uint64, state *sharedstate.State) {
	m.at(now)
	m.sharing.setInventory(surveys, state)
}

// ChangeShared commits a change, and returns its version.
func (m *Machine) ChangeShared(now time.Duration, c SharedChange) (version uint64, err error) {
	m.at(now)
	return m.sharing.changeShared(c)
}

// RecoverShared is CLUSTER SHARED RECOVER. If no reachable node has the committed state, it commits another one.
func (m *Machine) RecoverShared(now time.Duration, state *sharedstate.State) error {
	m.at(now)
	return m.sharing.recoverShared(state)
}

// ReadShared returns a state with all changes that were committed before since, the time of the first call.
func (m *Machine) ReadShared(now, since time.Duration) (Shared, error) {
	m.at(now)
	return m.sharing.readShared(since)
}

// SetBusOpen tells whether the bus accepts peers without a secret or a certificate. Nothing is shared over such a bus.
func (m *Machine) SetBusOpen(open bool) { m.sharing.setBusOpen(open) }

// SharedApplied reports that the server has applied the state of a view, as far as it can.
func (m *Machine) SharedApplied(now time.Duration, applied Shared) {
	m.at(now)
	m.sharing.sharedApplied(applied)
}

// SharedLagging returns the IDs of the other reachable nodes that are not known to have applied a version, and asks them.
func (m *Machine) SharedLagging(now time.Duration, version uint64) (ids []string) {
	m.at(now)
	return m.sharing.sharedLagging(version)
}

package cluster

import (
	"net/netip"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/slots"
)

// MayMigrate reports whether the server may start the migration of Autopilot.Step now. A node that has just started
// first loads its data, and learns whether the step still holds.
func (m *Machine) MayMigrate(now time.Duration, serial uint64) bool {
	m.at(now)
	return serial == m.doc.pilot.serial && m.pilot.mayAct() && !m.recovering()
}

// AutopilotState returns the input of the planner, as this node knows it. Only voters know memory and load.
func (m *Machine) AutopilotState(now time.Duration) autopilot.State {
	m.at(now)
	return m.pilot.autopilotState(&m.doc.pilot)
}

// Scale changes the goal of the autopilot. It returns nil when the document has it, before the cluster does.
func (m *Machine) Scale(now time.Duration, r autopilot.Request) error {
	m.at(now)
	return m.pilot.scale(r)
}

// Rescale returns the goal that Scale would commit, or the error that it would return.
func (m *Machine) Rescale(state *autopilot.State, r autopilot.Request) (autopilot.Goal, error) {
	return m.pilot.rescale(state, r)
}

// PauseAutopilot pauses or resumes the autopilot. A step that is under way completes.
func (m *Machine) PauseAutopilot(now time.Duration, pause bool) error {
	m.at(now)
	return m.pilot.pauseAutopilot(pause)
}

// SetUsage tells the machine what the server holds. Call it several times per second.
func (m *Machine) SetUsage(u Usage) { m.pilot.setUsage(u) }

// SetSeeds tells the machine all addresses that cluster-seeds stands for now, and a name that could not be resolved, if
// there is one. The caller meets them with JoinAt. A cluster is founded only after every one has answered.
func (m *Machine) SetSeeds(now time.Duration, addresses []netip.AddrPort, unresolved string) {
	m.at(now)
	m.pilot.setSeeds(addresses, unresolved)
}

// SlotSizesDue reports whether the server must now call SetSlotCosts with the memory of its slots, whatever the goal's
// Balance is. That is so only while slots may have to move to a node with a maxmemory.
func (m *Machine) SlotSizesDue(now time.Duration) bool {
	m.at(now)
	return m.pilot.slotSizesDue()
}

// SetSlotCosts reports the bytes or the recent load of this primary's slots, as the goal's Balance or SlotSizesDue asks.
func (m *Machine) SetSlotCosts(now time.Duration, by autopilot.Balance, costs *[slots.Count]int) {
	m.at(now)
	m.pilot.setSlotCosts(by, costs)
}

// StepFailed reports that the server could not carry out the migration of Autopilot.Step.
func (m *Machine) StepFailed(now time.Duration, serial uint64, why string) {
	m.at(now)
	m.pilot.stepFailed(serial, why)
}

package cluster

import "time"

// MayMigrate reports whether the server may start the migration of Autopilot.Step now. A node that has just started
// first loads its data, and learns whether the step still holds.
func (m *Machine) MayMigrate(now time.Duration, serial uint64) bool {
	m.at(now)
	return serial == m.doc.pilot.serial && m.mayAct() && !m.recovery.on
}

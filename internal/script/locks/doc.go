// Package locks records the slot locks of a script unit, which is a script or a transaction with scripts. A unit takes
// further locks on demand while it holds others, so units can deadlock. Waits finds each cycle when it closes, and
// cancels the wait of the unit that loses least: preferably one that has had no effect yet and can run again.
//
// A Set belongs to its worker. Waits reads it only while that worker sleeps.
//
// Probe lets a reader without keys wait for a unit.
//
// Scheduler limits the CPU time of the slow units of tenants.
package locks

// Package locks records the slot locks of a script unit, which is a script or a transaction with scripts. A unit may
// take further locks on demand, but waits for them only while it holds keyspace.CrossSlot, so there is no deadlock.
// ReachOf finds the scripts that need no further lock, and can therefore run in parallel.
//
// Probe lets a reader without keys wait for a unit.
//
// Scheduler limits the CPU time of the slow units of tenants.
package locks

// Package locks records the slot locks of a script unit, which is a script or a transaction with scripts, and breaks
// deadlocks between units.
package locks

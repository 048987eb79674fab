// Package catalog keeps tenants in the cluster's shared state. It reads a state, and computes the changes that add or
// remove a tenant. It does no I/O, and the admin tools use it for the states in backups.
//
// catalog.go has the definitions, numbers.go the records of used and removed numbers, and placement.go the choice of a slot.
package catalog

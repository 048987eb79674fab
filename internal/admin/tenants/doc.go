// Package tenants adds, changes and removes the tenants of a running cluster, for `cluster tenant` and `local --tenant`.
// Every change survives a lost reply: passwords and IDs are generated here, so that a command can be repeated.
//
// The nodes choose the slot and check the preconditions. Package topology reads the definitions and the usage.
package tenants

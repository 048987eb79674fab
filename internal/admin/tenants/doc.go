// Package tenants adds, changes and removes the tenants of a running cluster, for `cluster tenant` and `local --tenant`.
// Every change survives a lost reply: passwords and IDs are generated here, so that a command can be repeated.
package tenants

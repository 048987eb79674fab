// Package isolation logs tenants in, decides which commands they may run, and answers those that would otherwise
// describe the node. docs/internals/tenants.md has the design.
//
// Each tenant has an ACL account, so the ordinary permission checks also cover its transactions, scripts and blocked
// clients. classes.go decides by the traits of a command. guard.go has the logins, info.go has INFO and MEMORY
// STATS, and config.go has CONFIG. gate.go keeps transactions from the global lock, growth.go estimates what a command
// stores, and elements.go finds the commands that copy large elements.
package isolation

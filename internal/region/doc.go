// Package region has the rules for a cluster that spans regions. One region is active. The nodes of the others are
// standbys: replicas that have no vote, delay no write and are not elected automatically.
//
// The package is pure. Package cluster describes the members as a [State], sends the messages and carries out the
// decisions. docs/internals/regions.md explains why they are safe.
//
//	document.go  the part of the cluster document, and of each node's record
//	state.go     the members, as the rules see them
//	change.go    starting the mode, switching, and detaching a region
//	reshard.go   which standbys a slot migration waits for
//	promote.go   which copy takes each slot after the loss of the active region
//	lag.go       how far a standby is behind
//	status.go    what a node reports
package region

// Package catalog finds out what an archive can restore, from its listing and its manifests. It needs no key.
// docs/internals/archive.md has the rules and the terms.
//
// load.go reads the branches, and merges their segments into runs, so that memory does not grow with the number of
// objects. lineage.go groups the branches. history.go chooses the owner of a slot at a time, route.go finds the base
// and the segments that lead there, and plan.go lists their objects. retention.go deletes what none of that needs.
//
// Unexported times are in Unix milliseconds.
package catalog

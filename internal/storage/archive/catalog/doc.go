// Package catalog finds out what an archive can restore, from its listing and its manifests. It needs no key.
// docs/internals/archive.md has the rules and the terms.
//
// load.go finds the branches, and manifests.go reads their manifests. stream.go merges segments into runs, so that memory
// does not grow with the number of objects. A stream may be listed only in part: seek.go finds the pages that an
// operation needs, and the runs between them are assumed to be complete until something depends on them.
//
// lineage.go groups the branches, and copies.go tells copies from failovers. promotions.go ends the branches of a region
// that a promotion has replaced.
// history.go chooses the owner of a slot at a time, and loss.go finds owners that began
// without the data. route.go finds the base and the segments that lead to a point, and plan.go lists their objects.
// doubts.go finds the reasons to warn of a point.
// retention.go deletes what no point needs. upkeep.go has the entry points for nodes, and search.go the one for
// finding flushes.
//
// Unexported times are in Unix milliseconds.
package catalog

// Package aside moves a node's damaged files to a set, which is the directory damaged-TIME in its dir, and deletes
// old sets.
//
// The names of the sets are the node's record of damage, because a failing disk would damage a file with that record
// too. A set is deleted only if it is marked as redundant: its files go when the next set is made or the disk is
// short, and its directory goes after [Window].
//
// The files move one at a time, in an order that leaves a safe state after each. See [Dir.files].
package aside

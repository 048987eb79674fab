// Package aside moves a node's damaged files to a set, which is the directory damaged-TIME in its dir.
//
// The names of the sets are the node's record of damage, because a failing disk would damage a file with that record
// too. Package retained decides whether the files of a set are needed, and deletes them. The directory then goes after
// [Window].
//
// The files move one at a time, in an order that leaves a safe state after each. See [Dir.files].
package aside

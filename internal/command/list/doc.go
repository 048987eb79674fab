// Package list is the family of commands on lists. Package object stores the values. commands.go has the table
// rows, docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// commands.go also has the pushes and the commands that read. edit.go has LSET, LINSERT, LREM, LTRIM and LPOS.
// pop.go has the pops and LMOVE, and blocking.go their blocking forms, with their rows.
package list

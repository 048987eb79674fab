// Package set is the family of commands on sets. Package object stores the values. commands.go has the table rows,
// docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// commands.go also has the commands that add, remove and look up members. algebra.go has SINTER, SUNION, SDIFF and
// their STORE forms, random.go has SRANDMEMBER and SPOP, move.go has SMOVE, and scan.go has SSCAN.
package set

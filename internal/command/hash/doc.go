// Package hash is the family of commands on hashes. Package object stores the values. commands.go has the table
// rows, docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// commands.go also has the commands that read fields, and write.go those that change them. ttl.go has the commands
// for hash field TTLs, and ttl_forms.go the syntax variants of Redis and Valkey for them. scan.go has HSCAN and
// HRANDFIELD. write_for_modules.go lets the search commands write hashes.
package hash

// Package keys is the family of generic commands, which work on keys of any type. commands.go has the table rows,
// docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
//   - commands.go also has DEL, EXISTS, TYPE, RENAME, COPY and MOVE.
//   - expire.go has EXPIRE and TTL, and object.go has OBJECT.
//   - scan.go has SCAN, KEYS and RANDOMKEY. scan_pinned.go and scan_proxy.go have the cursors of pinned databases
//     and of proxy clients.
//   - sort.go has SORT, and sort_data.go its work list.
//   - dump.go has DUMP and RESTORE, and restore_effect.go replicates a payload that a replica cannot read.
//   - migrate.go has the row of MIGRATE, whose handler is in migration/transfer.
package keys

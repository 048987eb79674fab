// Package lostwrites is the restart recovery of a primary outside a cluster. It keeps a primary that has lost writes in
// a crash from deleting them on its replicas.
//
// While a primary has replicas, it keeps a record in dir of their addresses and of its replication IDs. A clean
// shutdown removes the record, so a start that finds it follows a crash. The primary then accepts no write until each
// recorded replica has sent PSYNC, which says how much it has. A replica that has more than the loaded files is ahead.
// It gets an error, and so keeps its data whichever server it is. The primary refuses writes until REPLICAOF decides.
//
// record.go has the record and all decisions, and does no I/O. guard.go connects it with the node, and file.go stores
// it. mark.go tells whether the AOF has every acknowledged write.
//
// Guard.io is held during I/O and comes before Guard.mu. No holder of either takes the gate.
package lostwrites

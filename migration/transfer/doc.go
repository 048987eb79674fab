// Package transfer moves keys and slots from a running node to another.
//
// # Atomic slot migration
//
// [Slots] runs CLUSTER MIGRATESLOTS. The source is a client of the target, over one connection:
//
//  1. It sends CLUSTER SYNCSLOTS ESTABLISH, which names the slots, and CLUSTER SYNCSLOTS SIZES, with their numbers of keys.
//  2. It takes a snapshot of the slots and sends it as commands: MSET, RPUSH and so on.
//  3. It sends the later writes, filtered out of the replication stream, until the target is close behind. If clients write
//     faster than that, it throttles them (slotmove_changes.go).
//  4. It holds writes to the slots and sends the last ones. If the target confirms them in time, it sends CLUSTER SYNCSLOTS FINISH.
//     Otherwise it returns to step 3.
//  5. The target waits for its replicas and asks for the slots. The state machines of package cluster transfer
//     ownership (cluster/migration.go), and the held commands are redirected.
//
// The target runs these commands like those of any client, so its replicas and its AOF get them too. With only save
// rules, it starts a temporary AOF before it replies to ESTABLISH (appendonly.ImportLog). Until it owns the slots,
// their keys are hidden from its own clients (keyspace.Hide), which are redirected to the source. Any failure before that ends
// the migration: the source keeps the slots, and the target deletes what it has received. A source sends one migration at a
// time, and the others wait.
//
// Start at slotmove.go, which has the commands and the list of migrations. slotmove_send.go and slotmove_filter.go are the
// source's side; slotmove_take.go and slotmove_memory.go are the target's. slotmove_flow.go has the flow control of both.
// slotmove_standbys.go adds the waits for a standby region. Commands wait in server/slotmove_hold.go.
//
// CLUSTER MIGRATION IMPORT runs on the target instead. It creates a task (task.go), which asks the source for such a
// migration and retries if that fails (task_run.go). autopilot.go starts the migrations that the autopilot asks for,
// and setslot.go those that stand in for CLUSTER SETSLOT MIGRATING.
//
// # MIGRATE
//
// [Keys] runs MIGRATE without blocking other clients. A key that changes in transit is sent again, and it is deleted only in the
// state that the target has. Start at migrate.go. Large values are sent in pieces (migrate_long.go), and only one command at a
// time may send a key (migrate_flight.go).
//
// # Key by key in a synchronous shard
//
// [OpenSlots] adds what docs/internals/durability.md describes. A MIGRATE then holds a guard, which freezes the writes
// to its slot (migrate_guard.go). The source settles a slot whose keys may have copies on the target (open_settle.go),
// and a majority confirms SETSLOT NODE (open_owner.go). The two sides talk over the cluster bus, so they need no
// password (open.go).
//
// # Locks
//
// The mutexes of this package come after the gate and the slot locks, and the mutex of the list of migrations comes before that
// of a migration. No slot lock is held during network I/O; a MIGRATE inside a transaction holds the gate throughout.
// [Slots.EndImport], [Slots.EndOrphanedImports], [Slots.Flushed] and [Slots.AbortImportsForMemory] leave their work to a
// goroutine, so they may be called under the gate or by the cluster bus.
package transfer

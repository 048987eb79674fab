// Package scenarios tells what replication, snapshots, dump.rdb and the append only file are for as stories with real processes: a
// deployment moves to another server without downtime, a link breaks, a primary comes back from its file, a primary lies, a server is
// killed while everybody writes.
//
// Every story is told over pairs of servers, one in the role of the primary and one in that of the replica: this project's
// binary, redis-server 7.0 and 8.0 and valkey-server 8.1. A story has to hold between real servers first, or it would test
// the story's own mistakes:
//
//	PAIRS='redis>redis,redis8>redis8,valkey>valkey' TIER=3 go test -tags oracle ./internal/testing/scenarios
//
// Without $PAIRS ours stands in one role or in both, see pairs_test.go. Other names that the stories read: SYNC_KEYS, how many
// keys the large synchronizations have (1,000,000 for the full figure); BIG_ELEMENTS, how many the keys have that MIGRATE moves;
// HISTORIES, STORM_COMMANDS and DAMAGED, how much random
// input is tried, and SEED for it; KILLS, how often a server that writes its append only file is killed;
// PATIENCE, see node_test.go. CLUSTERNODE_BIN may name a binary built with -race: a race that it reports fails the story.
//
// Words:
//
//   - Node: a server process of a story, with the password that its clients need.
//   - Link: a small proxy between a replica and its primary that can be cut, stalled, slowed down and turned to another
//     primary, and that counts bytes.
//   - Impostor: a primary made of a few lines of Go, for what real servers never send.
//   - Ledger: the numbers 1, 2, 3... that several clients write at once, each in its own way, and what each was told to be written.
//   - Contents: everything that a server's clients can read, per key, to say which key differs where DEBUG DIGEST only says
//     that one does.
//
// No story asserts a time. What must happen is awaited, with a limit that a loaded machine does not meet; what must not
// happen is looked for after something that comes later did happen.
//
// The tests in sentinel_*_test.go compare our sentinel with that of Redis 7.2 and run both in one quorum. Their helpers are in
// sentinel_group_test.go. SENTINEL=redis72 runs most of them with the real sentinel in place of ours, which checks the tests themselves.
//
// Start reading at migration_test.go, then node_test.go and follow_test.go. Bad input is in badprimary_test.go,
// badreplica_test.go, loops_test.go and damaged_test.go, random input in histories_test.go and storm_test.go. The append only file
// is in aof_*_test.go, from aof_files_test.go on.
package scenarios

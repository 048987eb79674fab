// Package mixed tests all features of a node together. Several connections send random
// commands from all of COMMAND LIST to a few keys: pipelined, in transactions and in scripts.
// The package has only tests, with the build tag integration.
//
// A run has a primary with an AOF, and a replica. It consists of short rounds of load, because
// later writes would hide a difference. After each round, the replica and two new processes that
// load the primary's RDB file and AOF must have the primary's data. During a round, a watchdog
// checks that every connection gets its replies and that memory stays bounded. If not, the test
// prints the goroutines of both nodes. KEYS must never list a key that exists only during a script.
//
// archive_test.go compares restores of an archive with the data after each round.
// tenants_linux_test.go gives one tenant the same commands with large sizes and counts, and watches its neighbor.
// verify_test.go runs `cluster verify` during and after each round.
//
// SEED selects the commands that each connection sends, but not how the connections interleave.
// MIXEDTIME is the duration of the whole test. CLUSTERNODE_BIN selects another binary.
//
// Start reading at mixed_test.go. A new command needs a line in templates_test.go.
package mixed

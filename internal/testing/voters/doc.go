// Package voters tests fixed voters as an operator uses them: with server processes, CLUSTER VOTERS, INFO and
// `cluster check`. The package has only tests, with the build tag integration.
//
// change_test.go changes and forces the voters, witness_test.go has a shard with a witness and what the tools show of
// it, and files_test.go damages the Raft file. Package compat tests the mode with earlier releases.
//
// Start reading at cluster_test.go, which has the helpers.
package voters

// Package fanout runs a command on all shards of a database, and makes sure that every key counts exactly once.
//
// A service is a named Handler with opaque payloads. The node that has the client is the coordinator. A round is one
// attempt at a command, and may have several phases. Run repeats rounds until one was consistent. Without a cluster,
// a round is a function call.
//
// A direct round assigns the slots by the coordinator's table. Each primary checks that it had all their keys, and its
// lease, while its handler ran. A surveyed round first asks the primaries which slots they have, and in the end whether
// they have kept them. It can read from replicas, read both parts of a slot that migrates key by key, and briefly delay
// slot migrations.
//
// Requests go to the client port, with the login that replication uses. The cluster bus may have no authentication, so
// it must not give access to data.
//
//	node.go      Node and what it needs from the server
//	run.go       Run, Call and the errors
//	round.go     the phases of a round
//	plan.go      which node answers for which slots
//	coverage.go  the slots whose keys this node has
//	survey.go    a primary's part in a surveyed round
//	brake.go     how rounds and slot migrations take turns
//	answer.go    running a handler
//	serve.go     requests from other nodes, and their permissions
//	peers.go     connections to other nodes
//	wire.go      the messages
package fanout

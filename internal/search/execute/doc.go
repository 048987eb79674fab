// Package execute has the handlers of the query commands, and coordinates their evaluation.
//
// A handler looks up the index, makes a plan, and evaluates it in a round of package fanout. A
// standalone node is a cluster with one local shard. The round is repeated if slots move or if a
// shard has another definition of the index, so nothing is written or stored until it has ended.
//
//	executor.go    the Executor, and what it answers to other nodes
//	handlers.go    the commands
//	coordinate.go  rounds and timeouts
//	waiting.go     what a query does when others have the memory
//	evaluate.go    what each command asks of the shards
//	fuse.go        RRF and LINEAR
//	cursors.go     WITHCURSOR and FT.CURSOR
//	deferred.go    cursors whose rows are loaded as they are read
package execute

// Package rejoin brings back a node with the autopilot whose server has failed to start on a damaged file. It waits
// until a majority of the voters confirms that another node serves the node's shard, and then has package aside move
// the files. The caller starts a new server, which resynchronizes.
//
// Meanwhile the client ports and the cluster bus are closed, so the node's shard fails over as after a crash. The node
// asks the members on their client ports, because it may not know its ID, and must not vote or announce anything.
//
// rejoin.go has the loop, ask.go the questions, verdict.go the decision, which does no I/O, and probes.go answers
// the health checks of a container.
package rejoin

// Package member runs the cluster bus for a server. It turns the cluster-* directives into the configuration of
// package gossip and follows CONFIG SET, joins a cluster through cluster-seeds, and does the server's part in a manual
// failover: it pauses writes, waits for a replication offset, and hands the slots over before a shutdown. It also
// describes the voters for INFO, the metrics and the health checks. The autopilot*.go files do the autopilot's I/O:
// they meet the seeds and find stale ones, measure the slots, and check the login of a forgotten node and set its files aside.
// They also look after the damaged files that package rejoin has set aside before the start.
//
// The state machine's callbacks run on the bus's driver goroutine, which must not wait. Whatever needs the gate or
// takes time therefore runs on a goroutine of its own. Applying a slot table to keys and clients is the server's work.
//
// Start reading at member.go.
package member

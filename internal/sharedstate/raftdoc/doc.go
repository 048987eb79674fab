// Package raftdoc replicates one small document with go.etcd.io/raft/v3. Like package cluster, which uses it for the
// cluster document, it has no clock, files or goroutines.
//
// Every log entry holds the whole next document, and the leader proposes one entry at a time. So the last applied
// Version is the snapshot, and the log holds only what follows it. A committed Version that arrives by another route
// can be installed directly. That is how a learner starts, and how a member finishes a joint configuration after the
// outgoing voters have gone.
//
// The library draws its election timeouts from the system's random source. To keep a simulation deterministic, only the
// leader is ticked, and the caller calls Campaign from a seeded timer. PreVote is on and CheckQuorum is off.
//
// After each call, the caller calls Drain. If the state has changed, it syncs Encode to the disk before it sends the
// messages. Start reading at node.go.
package raftdoc

// Package failover holds the state and the decisions of the FAILOVER command, which makes a replica the primary
// without losing a write. Failovers in a cluster are in package cluster.
//
// The primary pauses writes until the target has acknowledged the whole replication stream (waiting-for-sync). Then
// it becomes a replica of the target and sends PSYNC ... FAILOVER (failover-in-progress). When the target has
// answered, the paused clients continue, and the node refuses their writes as any replica does. If the target
// rejects the request, the node becomes a primary again.
//
// The state changes only under the gate. One mutex guards the target and the timeout; no other lock is taken
// while it is held.
//
// Start reading at Begin and step in failover.go.
package failover

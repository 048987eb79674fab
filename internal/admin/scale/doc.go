// Package scale is the engine of `clusternode cluster scale` and `cluster autopilot`. The nodes do the work: it only
// changes the autopilot's goal through one of them, and watches.
//
// Any node may stop meanwhile, so a [Cluster] moves on to another member. That one may lag, and report the idle state
// of the previous goal. Its account therefore counts only from the version of the cluster document that had the change.
//
// Start reading at scale.go.
package scale

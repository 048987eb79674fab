// Package configure is the engine of `clusternode cluster configure`, which makes the shared settings of a cluster equal
// to a list of directives.
//
// [Parse] reads the directives as a node reads its file. [Connect] waits for a cluster that can share them, and
// [NewPlan] compares them with what it shares.
//
// Start reading at configure.go.
package configure

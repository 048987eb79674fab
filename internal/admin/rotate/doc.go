// Package rotate is the engine of `clusternode cluster rotate-password` and `rotate-secret`.
//
// A rotation takes every node through three steps: it accepts the new value, it uses the new value, and it refuses all
// others. Two nodes can authenticate to each other if they are at most one step apart, so a step is applied and saved on
// all nodes before the next one starts. The first run takes the first step, and the run that finishes takes the others.
//
// The only state is on the nodes. Each step is idempotent and never takes a node back, so any run can be repeated.
// Results and errors contain neither the values nor their hashes.
//
// Start reading at rotate.go. password.go and secret.go have the commands of each step.
package rotate

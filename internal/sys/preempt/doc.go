// Package preempt decides whether the node's threads may interrupt other programs when they wake up.
//
// An event loop normally does, so that a request never waits for a long time slice. That is wasteful if the node shares
// busy CPUs with its clients or replicas: the loop interrupts the sender after each request, and every request pays
// for a round of its own. The process then changes to Linux's SCHED_BATCH policy. Its threads still start at once on an
// idle CPU, and get the same share of a busy one. It changes back if they wait long, as beside a program that computes.
//
// Start reading at policy.go, which decides. adapt_linux.go measures the waits and applies the decision.
package preempt

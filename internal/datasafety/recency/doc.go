// Package recency decides which of two copies of a shard's data is newer. [Compare] is a pure function: package cluster
// collects the facts, and package successor decides which copy serves. docs/internals/cluster.md lists the rules.
//
// Start with [Copy], which lists those facts. A caller that cannot ask an operator uses [CompareOrByOffset].
package recency

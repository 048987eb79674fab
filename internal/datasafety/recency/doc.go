// Package recency decides which of two copies of a shard's data is newer. Package successor uses [Compare]
// to choose among them. It is a pure function: package cluster collects the facts, and decides who may be
// elected. docs/internals/cluster.md lists the rules.
//
// Start with [Copy], which lists those facts. A caller that cannot ask an operator uses [CompareOrByOffset].
package recency

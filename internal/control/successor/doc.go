// Package successor decides which copy of a shard's data should serve next. Elections, restart recovery, shutdowns,
// stepping down, the autopilot, regions and the tools all call [Shard.Choose], which is a pure function.
//
// The callers collect the facts, and package recency says which of two copies is newer. Votes, leases and the in-sync
// set remain the safety rules: a choice that is based on outdated facts can delay a failover, but cannot bypass them.
//
// facts.go has the input, choose.go the whole policy, and wait.go the texts for operators.
package successor

// Package shard evaluates the plan of a query on the shards that hold its documents.
//
// Local evaluates it on this node. Group does the same for any number of shards, in phases: it sums
// their term statistics, merges their keys and sort keys, and then loads only the requested page.
// Shards keep nothing between phases, so every Question contains the whole command.
//
// An index is read through an immutable view, but keys are loaded later. A key whose indexed values
// have changed in between is evaluated again on its own, from the copy that the reply will show. It
// then takes its new place in the order, or leaves the result, and the page is filled up.
package shard

// Package discard decides whether a node may drop or replace data that no client has asked it to delete.
//
// Every such path describes its situation as [Evidence] and obeys the [Verdict] of [Decide], which is a pure function.
// The rules of the cluster protocol should never lead to a refusal. This package is the check behind them: if they are
// wrong, a shard stops serving and keeps its data.
//
// Start at decide.go. A test in internal/testing/arch fails if code removes data without asking.
package discard

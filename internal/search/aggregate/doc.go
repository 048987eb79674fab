// Package aggregate runs the pipeline of FT.AGGREGATE and FT.HYBRID: LOAD, APPLY, FILTER, GROUPBY,
// SORTBY and LIMIT. It knows rows, but neither the index nor the keyspace.
//
// A Plan divides the steps into stages. A stage applies APPLY and FILTER to one row at a time, and
// passes the rows to a sink, which groups them or arranges them (sorts and limits). Each shard runs
// the first stage and encodes the state of its sink. The coordinator merges those states and runs
// the other stages.
//
// Rows that no SORTBY orders are ordered by key, and groups by their values, so a result does not
// depend on the order in which rows arrive or on the number of shards.
//
// steps.go parses the arguments, plan.go resolves properties to columns, and run.go executes a plan.
// arrange.go and group.go are the sinks, and encoding.go has the format between nodes.
// ordering.go divides a pipeline into two passes, for cursors.
package aggregate

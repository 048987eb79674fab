// Package query declares the commands that read time series, and runs those that name a key: TS.GET,
// TS.RANGE and TS.REVRANGE. Package ranges does their work.
//
// TS.MGET, TS.MRANGE, TS.MREVRANGE and TS.QUERYINDEX need the label index and the other nodes, so
// their specs have no handlers. Package bylabel supplies those when a server starts.
package query

// Package reply writes the results of query commands in RESP2 and RESP3.
//
// The two protocols have different shapes here, and not only different types. In RESP2, FT.SEARCH and
// FT.AGGREGATE return a flat array that begins with the total, and has no place for a warning. In
// RESP3, they return a map with a list of results, each of which is a map too.
package reply

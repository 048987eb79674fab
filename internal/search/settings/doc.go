// Package settings gives queries the values of the search-* directives.
//
// A query loads all values at once when it begins, with one atomic load, so that a concurrent
// CONFIG SET cannot change its limits halfway. The directives accept the ranges of Redis 8. Values
// has them in the types and ranges that the code needs.
package settings

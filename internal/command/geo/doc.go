// Package geo is the family of commands on geospatial indexes. An index is a sorted set whose scores are
// geohashes, so this family imports package zset. internal/encoding/geo has the mathematics. commands.go has the
// table rows, docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// search.go has GEOSEARCH and the GEORADIUS commands, and found.go collects and sorts their results.
package geo

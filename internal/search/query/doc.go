// Package query parses the query language of FT.SEARCH, FT.AGGREGATE and FT.HYBRID.
//
// Parse returns a tree that is ready to evaluate: parameters are substituted, field names are
// resolved against the schema, escapes and stop words are removed, and terms are in lower case.
// Stemming, synonyms and the expansion of patterns need the index, so they are left to it.
//
// tree.go has the nodes, and parse.go the operators. terms.go, fields.go, ranges.go, vectors.go and
// attributes.go parse the clauses.
package query

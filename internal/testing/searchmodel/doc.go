// Package searchmodel predicts the replies of FT.SEARCH and FT.AGGREGATE by looking at every document.
//
// It shares no code with the index or its parser. A random query is built together with a Go function that says which
// documents match it. The vocabulary and the ranges of values are small, so that most queries match some documents and
// most orders have ties. A reply may break ties in any way. The model does not compute text scores.
//
// Several models can share an index. Each has its own keys and limits its queries to them, so it expects exact results
// while the others write.
//
// model.go has the documents and writes, filter.go the query language, and search.go and aggregate.go check replies
// in RESP2.
package searchmodel

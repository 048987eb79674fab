// Package match evaluates a query on the segments of an index.
//
// Compile turns the query into a tree of matchers, and looks up its terms (compile.go, words.go). The
// tree then works on one segment at a time, and on sorted lists of documents rather than on single ones.
// In a conjunction, the rarest child lists its documents, and the others remove what they do not match.
// A pattern becomes a union of its words (expansion.go), or a bitmap if it has too many (wide.go).
//
// Scoring is a second pass over batches of matches (score.go), because a reply needs the exact number of
// matches but only the best scores. Top skips the batches whose bound is too low. A score depends only on
// the document and on Statistics, which count live documents and can be added up over shards.
//
// tags.go scores tags, and explain.go describes how a score came about.
//
// The most common ranked queries have faster paths with identical scores: unions of words in top.go and
// accumulate.go, and conjunctions of words in plain.go and phrase.go.
package match

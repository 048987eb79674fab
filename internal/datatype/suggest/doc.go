// Package suggest has the autocomplete dictionaries of FT.SUGADD, FT.SUGGET, FT.SUGDEL and FT.SUGLEN.
// A dictionary is an ordinary key, and independent of search indexes.
//
// It is one B+tree that is ordered by the suggestions in lower case, so the completions of a prefix
// are adjacent. A fuzzy search walks the same tree, and skips each range that cannot match.
//
// Redis does not document its RDB format for this type, so the format has a module name of its own.
//
// dictionary.go has the storage, complete.go the search and the scores, type.go the formats, and
// commands.go the commands.
package suggest

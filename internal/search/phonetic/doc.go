// Package phonetic computes the codes by which a PHONETIC field matches words that sound alike.
//
// It implements the rules of Lawrence Philips' Double Metaphone. Like Redis, it uses only the primary code,
// and the same rules for all four matchers. code.go has the loop and the simple letters, and letters.go
// the letters whose sound depends on much context.
//
// Codes are stored in indexes, so a change of the rules requires that saved indexes are built again.
package phonetic

// Package request parses the arguments of FT.SEARCH, FT.AGGREGATE, FT.HYBRID, FT.PROFILE and
// FT.CURSOR.
//
// It checks only their syntax. Package plan resolves a request against the definition of an index.
// The text of an error has no error code. Counts in the arguments are checked against the arguments
// that follow, so a request never needs much more memory than the command itself.
package request

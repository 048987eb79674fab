// Package golden compares encoded messages with recorded bytes. Only tests use it.
//
// A golden file has one entry per line: a name, a space and the bytes in hexadecimal. Running the tests with GOLDEN=add
// appends the entries that are missing. Existing entries are never rewritten, because released nodes send and expect
// exactly those bytes.
package golden

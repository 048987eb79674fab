// Package rows is a data type for tests, and the example for docs/internals/extending.md. No binary
// contains it.
//
// A value has named rows, and each row is a list of strings. A value with one string is flat. A
// larger one is a tree of rows, each with a nested tree of strings.
//
// The package defines the type twice. Module has the RDB format of a module, and Coded has an RDB
// type code.
//
// value.go has the storage, type.go the descriptors, and commands.go the commands.
package rows

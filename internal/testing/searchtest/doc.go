// Package searchtest tests search through the commands of running nodes. It has no code besides its
// tests.
//
// Most tests start nodes in the test's own process, with startNode from harness_test.go. They are
// not in package server, because they need none of its internals, and its tests are slow to compile.
package searchtest

// Package tutorial tests docs/tutorial.md. It needs Bash and redis-cli:
//
//	go test -tags integration ./internal/testing/tutorial
//
// The page's sh blocks run in one shell, with free ports, a temporary home directory and a link to the test's binary in
// place of the build. Each must succeed and print the text block that follows it, or nothing if there is none. In a text
// block, a line with only "..." matches any output. Spacing, the ports of addresses, node IDs and epochs may differ.
//
// Start reading at tutorial_test.go.
package tutorial

// Package tutorial tests docs/start/tutorial.md, the runbooks and the README's `cluster create`. It needs Bash,
// OpenSSL and redis-cli:
//
//	TIER=3 go test -tags integration ./internal/testing/tutorial
//
// The tutorial's sh blocks run in one shell, with free ports, a temporary home directory and a link to the test's binary in
// place of the build. Each must succeed and print the text block that follows it, or nothing if there is none. In a text
// block, a line with only "..." matches any output. Spacing, the ports of addresses, node IDs and epochs may differ.
//
// The runbooks run on nodes with the recommended directives, and with a profile. A test names each sh block by its
// page and heading, and itself starts and stops nodes where the text says so.
//
// Package chaos tests docs/start/production.md, which needs several hosts.
//
// Start reading at tutorial_test.go or runbooks_linux_test.go.
package tutorial

// Package manual reads the code blocks of the README and the manual, so that tests run the lines that users copy.
//
// A test names a block by its page, heading and position, and fails if the block is gone. Running it is up to the
// test, which replaces fixed ports and build commands first. Packages tutorial, clients and containers do that.
//
// Start reading at block.go.
package manual

package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"clusternode/internal/safetext"
)

// defaultPort is where a node serves that is told nothing.
const defaultPort = 6379

// runHealth is the verb health, which an image without a shell needs; it returns the
// exit status. A node that loads its data is not healthy yet. One that wants a password,
// or waits for its primary, is.
func runHealth(args []string, stderr io.Writer) int {
	port := defaultPort
	if len(args) > 0 {
		n, err := strconv.ParseUint(args[0], 10, 16)
		if err != nil || n == 0 || len(args) > 1 {
			fmt.Fprintln(stderr, "Usage: clusternode health [PORT]")
			return 2
		}
		port = int(n)
	}
	c, err := dialAdmin(port)
	if err == nil {
		defer c.close()
		_, err = c.do("PING")
	}
	if err == nil || strings.HasPrefix(err.Error(), "NOAUTH ") || strings.HasPrefix(err.Error(), "MASTERDOWN ") {
		return 0
	}
	fmt.Fprintf(stderr, "clusternode health: port %d: %s\n", port, safetext.Line(err.Error()))
	return 1
}

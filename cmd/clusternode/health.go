package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"clusternode/internal/cmdhelp"
	"clusternode/internal/safetext"
)

// defaultPort is where a node serves that is told nothing.
const defaultPort = 6379

func healthCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "health [PORT]",
		Short: "check that a node on this machine responds",
		Long: `Sends PING to 127.0.0.1:PORT (default 6379), for container health checks. A node
that requires a password or has lost its primary is healthy; a node that is
loading its data is not.

The exit status is 0 if the node is healthy, 1 if it is not, and 2 if the
command line is invalid.`,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
}

// runHealth is the verb health, which an image without a shell needs; it returns the
// exit status. A node that loads its data is not healthy yet. One that wants a password,
// or waits for its primary, is.
func runHealth(args []string, stderr io.Writer) int {
	port := defaultPort
	if len(args) > 0 {
		n, err := strconv.ParseUint(args[0], 10, 16)
		if err != nil || n == 0 || len(args) > 1 {
			fmt.Fprintln(stderr, cmdhelp.Usage(healthCommand()))
			return 2
		}
		port = int(n)
	}
	c, err := dialAdmin(localAddress, port, "")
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

package main

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/filecheck"
)

func checkRDBCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check-rdb FILE",
		Short: "validate an RDB file",
		Long: `Validates an RDB file, as redis-check-rdb does, and prints its metadata and key
counts. For a corrupt file, it prints the offset, key and type at which decoding
failed. It holds one value in memory at a time and skips module data.

It names keys whose type is not supported, such as those of other modules.
The exit status is 0 if the file is valid and has no such key, and 1 otherwise.`,
	}
}

// runCheckRDB is the subcommand check-rdb; it returns the exit status.
func runCheckRDB(args []string, stdout, stderr io.Writer) int {
	if len(args) != 1 {
		fmt.Fprint(stderr, cmdhelp.Text(checkRDBCommand()))
		return 1
	}
	f, err := os.Open(args[0])
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	defer f.Close()
	if r := filecheck.RDB(args[0], f, linesTo(stdout)); !r.Valid || r.Unsupported > 0 {
		return 1
	}
	return 0
}

// linesTo prints the report of a check.
func linesTo(w io.Writer) func(string) { return func(line string) { fmt.Fprintln(w, line) } }

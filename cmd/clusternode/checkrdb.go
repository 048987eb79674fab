package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/filecheck"
)

func checkRDBCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check-rdb FILE|DIR",
		Short: "validate an RDB file or a backup",
		Long: `Validates an RDB file, as redis-check-rdb does, and prints its metadata and key
counts. For a corrupt file, it prints the offset, key and type at which decoding
failed. It holds one value in memory at a time and skips module data.

For a directory, it validates each RDB file. For that of a backup, it also
compares the files with the list and the checksums in backup.json.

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
	valid, err := filecheck.RDBPath(args[0], linesTo(stdout))
	if err != nil {
		fmt.Fprintln(stderr, err)
	}
	if !valid {
		return 1
	}
	return 0
}

// linesTo prints the report of a check.
func linesTo(w io.Writer) func(string) { return func(line string) { fmt.Fprintln(w, line) } }

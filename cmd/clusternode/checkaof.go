package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/filecheck"
)

func checkAOFCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "check-aof [option ...] FILE|MANIFEST",
		Short: "validate or truncate an append-only file",
		Long: `Validates an append-only file, or all files of a manifest, as redis-check-aof
does, and prints the offset up to which each file is valid. Commands are parsed
but not executed. An RDB preamble is validated as by check-rdb. The checksums
that clusternode writes are verified too.

Stop the node before truncating its files. The exit status is 0 if the files are
valid or were repaired, and 1 otherwise.`,
	}
	c.Flags().AddGoFlagSet(checkAOFFlags(new(filecheck.AOFOptions)))
	return c
}

// runCheckAOF is the subcommand check-aof; it returns the exit status.
func runCheckAOF(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	o := filecheck.AOFOptions{Confirm: func() bool {
		fmt.Fprint(stdout, "Continue? [y/N]: ")
		answer, _ := bufio.NewReader(stdin).ReadString('\n') // The end of the input means no.
		return strings.HasPrefix(strings.ToLower(answer), "y")
	}}
	f := checkAOFFlags(&o)
	f.SetOutput(io.Discard)
	err := f.Parse(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, cmdhelp.Text(checkAOFCommand()))
		return 0
	}
	if err != nil {
		fmt.Fprintf(stderr, "%v\n\n", err)
	}
	if err != nil || f.NArg() != 1 {
		fmt.Fprint(stderr, cmdhelp.Text(checkAOFCommand()))
		return 1
	}
	if !filecheck.AOF(f.Arg(0), o, linesTo(stdout)) {
		return 1
	}
	return 0
}

func checkAOFFlags(o *filecheck.AOFOptions) *flag.FlagSet {
	f := flag.NewFlagSet("check-aof", flag.ContinueOnError)
	f.BoolVar(&o.Fix, "fix", false, "truncate the last file at the first error, after confirmation")
	f.BoolVar(&o.AcceptEdits, "accept-edits", false, "let a node load files whose checksums fail because you have edited them")
	f.Int64Var(&o.Until, "truncate-to-timestamp", 0,
		"remove writes after the Unix time `SECONDS`, without confirmation; requires aof-timestamp-enabled")
	return f
}

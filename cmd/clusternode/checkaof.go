package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/filecheck"
	"clusternode/internal/encoding/units"
)

func checkAOFCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "check-aof [option ...] FILE|MANIFEST|DIR",
		Short: "validate or truncate an append-only file",
		Long: `Validates an append-only file, or all files of a manifest, as redis-check-aof
does, and prints the offset up to which each file is valid. Commands are parsed
but not executed. An RDB preamble is validated as by check-rdb. The checksums
that clusternode writes are verified too. DIR is the directory of the AOF or of
the node.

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
	f.Func("truncate-to-timestamp", "remove writes after `TIME` (Unix seconds, RFC 3339 or an age such as '10m ago'), without confirmation; requires aof-timestamp-enabled",
		func(text string) (err error) {
			if o.Until, err = strconv.ParseInt(text, 0, 64); err == nil {
				return nil
			}
			until, err := units.ParseTime(text, time.Now())
			o.Until = until.Unix()
			return err
		})
	return f
}

package main

import (
	"bufio"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"clusternode/aof"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/textfile"
)

func checkAOFCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "check-aof [option ...] FILE|MANIFEST",
		Short: "validate or truncate an append-only file",
		Long: `Validates an append-only file, or all files of a manifest, as redis-check-aof
does, and prints the offset up to which each file is valid. Commands are parsed
but not executed. An RDB preamble is validated as by check-rdb.

Stop the node before truncating its files. The exit status is 0 if the files are
valid or were repaired, and 1 otherwise.`,
	}
	c.Flags().AddGoFlagSet(new(logCheck).flags())
	return c
}

// runCheckAOF is the verb check-aof; it returns the exit status.
func runCheckAOF(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	c := logCheck{out: stdout, in: bufio.NewReader(stdin)}
	f := c.flags()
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
	if !c.run(f.Arg(0)) {
		return 1
	}
	return 0
}

// logCheck checks an append-only file. Its words are those of redis-check-aof. Its
// methods report whether all is good now; if not, they have said why.
type logCheck struct {
	out   io.Writer
	in    *bufio.Reader // answers
	fix   bool
	until int64 // unix seconds; what was written later is cut off. 0: nothing is
}

func (c *logCheck) flags() *flag.FlagSet {
	f := flag.NewFlagSet("check-aof", flag.ContinueOnError)
	f.BoolVar(&c.fix, "fix", false, "truncate the last file at the first error, after confirmation")
	f.Int64Var(&c.until, "truncate-to-timestamp", 0,
		"remove writes after the Unix time `SECONDS`, without confirmation; requires aof-timestamp-enabled")
	return f
}

func (c *logCheck) say(format string, args ...any) {
	fmt.Fprintln(c.out, safetext.Line(fmt.Sprintf(format, args...)))
}

// fail says why something is not good.
func (c *logCheck) fail(format string, args ...any) (good bool) {
	c.say(format, args...)
	return false
}

// maxManifest is more than a manifest has.
const maxManifest = 1 << 20

// run checks what is at a path.
func (c *logCheck) run(path string) (good bool) {
	f, ok := c.open(path)
	if !ok {
		return false
	}
	text, err := io.ReadAll(io.LimitReader(f, maxManifest))
	f.Close()
	switch {
	case err != nil:
		return c.fail("Cannot read file: %s", path)
	case filepath.Ext(path) == ".manifest" || isManifest(text): // --fix would empty a damaged manifest
		return c.manifest(path, text)
	}
	c.say("Start checking Old-Style AOF")
	return c.file(logFile{path: path, name: path, last: true})
}

func (c *logCheck) open(path string) (f *os.File, ok bool) {
	f, err := os.Open(path)
	if err == nil {
		return f, true
	}
	if why := (*fs.PathError)(nil); errors.As(err, &why) {
		err = why.Err
	}
	return nil, c.fail("Cannot open file %s: %v", path, err)
}

// isManifest reports whether the first line that is no remark is about a file.
func isManifest(text []byte) bool {
	if decoded, err := textfile.Decode(text); err == nil {
		text = decoded
	}
	for line := range bytes.Lines(text) {
		if line[0] != '#' {
			return bytes.HasPrefix(line, []byte("file"))
		}
	}
	return false
}

// manifest checks all files of a manifest.
func (c *logCheck) manifest(path string, text []byte) (good bool) {
	c.say("Start checking Multi Part AOF")
	m, err := aof.ParseManifest(text)
	if err != nil {
		c.say("%s: %v", path, err)
		for _, line := range aof.RedisLog(err) {
			c.say("%s", line)
		}
		return false
	}
	dir := filepath.Dir(path)
	if m.Base != nil && !c.file(logFile{filepath.Join(dir, m.Base.Name), m.Base.Name, "BASE ", len(m.Incrs) == 0, aof.Seals{}}) {
		return false
	}
	if len(m.Incrs) > 0 {
		c.say("Start to check INCR files.")
	}
	for i, f := range m.Incrs {
		if !c.file(logFile{filepath.Join(dir, f.Name), f.Name, "INCR ", i == len(m.Incrs)-1, m.Seals}) {
			return false
		}
	}
	c.say("All AOF files and manifest are valid")
	return true
}

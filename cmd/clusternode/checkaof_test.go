package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/testing/testserver"
)

func respCommand(words ...string) string { return string(testserver.AppendCommand(nil, words...)) }

var (
	twoCommands = respCommand("SELECT", "0") + respCommand("SET", "a", "1")
	oneCommand  = respCommand("SET", "x", "1")
	inMulti     = respCommand("MULTI") + oneCommand
	withTimes   = "#TS:100\r\n" + twoCommands + "#TS:200\r\n" + oneCommand + "#TS:300\r\n" + oneCommand
)

// logFiles are files by name; what a manifest names is beside it.
type logFiles map[string]string

const threeFiles = "file base seq 1 type b\nfile one seq 1 type i\nfile two seq 2 type i\n"

// checkCases are calls of check-aof. What redis-check-aof prints for them is in
// testdata/check-aof.txt.
var checkCases = []struct {
	args   string
	answer string
	files  logFiles
}{
	{"file", "", logFiles{"file": twoCommands}},
	{"file", "", logFiles{"file": ""}},
	{"file", "", logFiles{"file": withTimes}},
	{"file", "", logFiles{"file": twoCommands + "garbage" + twoCommands}},
	{"file", "", logFiles{"file": twoCommands + inMulti}},
	{"file", "", logFiles{"file": twoCommands + respCommand("EXEC")}},
	{"--fix file", "y", logFiles{"file": twoCommands}},
	{"--fix file", "y", logFiles{"file": twoCommands + oneCommand[:20]}},
	{"--fix file", "Yes", logFiles{"file": twoCommands + inMulti}},
	{"--fix file", "n", logFiles{"file": twoCommands + oneCommand[:20]}},
	{"--fix file", "", logFiles{"file": twoCommands + strings.Repeat("\x00", 100)}},
	{"--truncate-to-timestamp 99 file", "", logFiles{"file": withTimes}},
	{"--truncate-to-timestamp 100 file", "", logFiles{"file": withTimes}},
	{"--truncate-to-timestamp 299 file", "", logFiles{"file": withTimes + "garbage"}},
	{"--truncate-to-timestamp 300 file", "", logFiles{"file": withTimes}},
	{"--truncate-to-timestamp 300 file", "", logFiles{"file": withTimes + "garbage"}},
	{"manifest", "", logFiles{"manifest": threeFiles, "base": twoCommands, "one": oneCommand, "two": oneCommand}},
	{"manifest", "", logFiles{"manifest": threeFiles, "base": "", "one": "", "two": ""}},
	{"manifest", "", logFiles{"manifest": threeFiles, "base": twoCommands, "one": oneCommand[:20], "two": oneCommand}},
	{"manifest", "", logFiles{"manifest": "# a remark\nfile one seq 3 type i\nfile gone seq 2 type h\n", "one": oneCommand}},
	{"--fix manifest", "y", logFiles{"manifest": threeFiles, "base": twoCommands, "one": oneCommand[:20], "two": oneCommand}},
	{"--fix manifest", "y", logFiles{"manifest": threeFiles, "base": twoCommands, "one": oneCommand, "two": withTimes[:110]}},
	{"--fix manifest", "y", logFiles{"manifest": threeFiles[:23], "base": withTimes[:110]}},
	{"--truncate-to-timestamp 250 manifest", "", logFiles{"manifest": threeFiles, "base": twoCommands, "one": oneCommand, "two": withTimes}},
	{"--truncate-to-timestamp 250 manifest", "", logFiles{"manifest": threeFiles, "base": twoCommands, "one": withTimes, "two": oneCommand}},
	{"file", "", logFiles{"file": preamble}},
	{"file", "", logFiles{"file": preamble + twoCommands}},
	{"--fix file", "y", logFiles{"file": preamble + twoCommands + oneCommand[:20]}},
	{"--truncate-to-timestamp 50 file", "", logFiles{"file": preamble + withTimes}},
}

// preamble is an RDB with a key, without a checksum.
const preamble = "REDIS0010\xfe\x00\x00\x01k\x01v\xff\x00\x00\x00\x00\x00\x00\x00\x00"

// transcript makes all the calls, each in a folder with its files, and notes what was
// printed and what the files are long then.
func transcript(t *testing.T, call func(args []string, answer string) (text string, status int)) string {
	var out strings.Builder
	for _, c := range checkCases {
		t.Chdir(t.TempDir())
		for name, text := range c.files {
			require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
		}
		text, status := call(strings.Fields(c.args), c.answer+"\n")
		fmt.Fprintf(&out, "$ check-aof %s < %q\n%sstatus %d", c.args, c.answer, wordsOf(text), status)
		for _, name := range slices.Sorted(maps.Keys(c.files)) {
			st, err := os.Stat(name)
			require.NoError(t, err)
			fmt.Fprintf(&out, ", %s %d", name, st.Size())
		}
		out.WriteString("\n\n")
	}
	return out.String()
}

var ownWords = regexp.MustCompile(`(?m)^(0x.*|AOF .* format error)\n| ok_up_to_line=\d+,|(redis-|clusternode )check-aof|\./`)

// wordsOf leaves out of a text what is another in ours: why something is damaged, and
// the number of the line, which Redis counts through all files and without
// annotations.
func wordsOf(text string) string { return ownWords.ReplaceAllString(text, "") }

func callCheckAOF(args []string, answer string) (text string, status int) {
	var out bytes.Buffer
	status = runCheckAOF(args, strings.NewReader(answer), &out, &out)
	return out.String(), status
}

const checkAOFFile = "testdata/check-aof.txt"

func TestCheckAOF(t *testing.T) {
	want, err := os.ReadFile(checkAOFFile)
	require.NoError(t, err)
	require.Equal(t, string(want), transcript(t, callCheckAOF))
}

func TestCheckAOFUsage(t *testing.T) {
	text, status := callCheckAOF([]string{"--help"}, "")
	require.Equal(t, cmdhelp.Text(checkAOFCommand()), text)
	require.Zero(t, status)
	for _, args := range [][]string{nil, {"--fix"}, {"a", "b"}, {"--fixed", "a"}, {"--truncate-to-timestamp", "noon", "a"}} {
		text, status = callCheckAOF(args, "")
		require.Contains(t, text, cmdhelp.Text(checkAOFCommand()))
		require.Equal(t, 1, status)
	}
}

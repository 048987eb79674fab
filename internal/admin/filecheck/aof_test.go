package filecheck

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
)

func respCommand(words ...string) string { return string(testserver.AppendCommand(nil, words...)) }

var (
	twoCommands = respCommand("SELECT", "0") + respCommand("SET", "a", "1")
	oneCommand  = respCommand("SET", "x", "1")
	inMulti     = respCommand("MULTI") + oneCommand
	withTimes   = "#TS:100\r\n" + twoCommands + "#TS:200\r\n" + oneCommand + "#TS:300\r\n" + oneCommand
)

// preamble is an RDB with a key, without a checksum.
const preamble = "REDIS0010\xfe\x00\x00\x01k\x01v\xff\x00\x00\x00\x00\x00\x00\x00\x00"

func checkAOF(path string, fix bool) (text string, valid bool) {
	valid = AOF(path, AOFOptions{Fix: fix, Confirm: func() bool { return true }}, func(line string) { text += line + "\n" })
	return text, valid
}

// What is damaged, and in which line.
func TestCheckAOFReasons(t *testing.T) {
	t.Chdir(t.TempDir())
	for content, want := range map[string]string{
		withTimes + "garbage":   "0x              83: expected a command, found 'g'\nAOF analyzed: filename=file, size=138, ok_up_to=131, ok_up_to_line=30, diff=7\n",
		twoCommands + inMulti:   "0x              5c: unexpected end of file\nAOF analyzed: filename=file, size=92, ok_up_to=50, ok_up_to_line=13, diff=42\n",
		preamble[:14]:           "[info] 0 already expired\nRDB preamble of AOF file is not sane, aborting.\n",
		"file x\n":              "Start checking Multi Part AOF\nfile: line 1: invalid AOF manifest file format\n",
		"file x seq 1 type b\n": "Cannot open file x: no such file or directory\n",
	} {
		require.NoError(t, os.WriteFile("file", []byte(content), 0o644))
		text, valid := checkAOF("file", false)
		require.Contains(t, text, want)
		require.False(t, valid)
	}
	text, valid := checkAOF(".", false)
	require.Equal(t, ". is a directory without RDB files or an AOF\n", text)
	require.False(t, valid)
}

// What a loss of power has torn out of the end of a file of ours is found and cut off.
func TestCheckAOFTornEnd(t *testing.T) {
	t.Chdir(t.TempDir())
	l, err := aof.Open(vfs.OS, "dir", "log")
	require.NoError(t, err)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(twoCommands)))
	require.NoError(t, l.Sync())
	path := l.Path(l.Files()[0])
	synced, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, append(synced, make([]byte, 5000)...), 0o644))

	manifest := filepath.Join("dir", aof.ManifestName("log"))
	text, valid := checkAOF(manifest, true)
	require.Contains(t, text, fmt.Sprintf("0x%16x: bytes are missing that did not get to the disk\n", len(synced)))
	require.True(t, valid)
	fixed, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, synced, fixed)
	text, valid = checkAOF(manifest, true)
	require.Contains(t, text, "is valid\nAll AOF files and manifest are valid\n")
	require.True(t, valid)
}

func TestCheckAOFNeverTruncatesAManifest(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("one", []byte(oneCommand), 0o644))
	const line = "file one seq 1 type i\n"
	for _, c := range []struct {
		name, content string
		valid         bool
	}{
		{"edited", "\ufeff" + line, true},
		{"a.manifest", "seq 1 type i file one\n", true},
		{"a.manifest", "garbage\n" + line, false},
	} {
		require.NoError(t, os.WriteFile(c.name, []byte(c.content), 0o644))
		text, valid := checkAOF(c.name, true)
		require.Equal(t, c.valid, valid, text)
		after, err := os.ReadFile(c.name)
		require.NoError(t, err)
		require.Equal(t, c.content, string(after))
	}
}

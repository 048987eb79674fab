package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/rdb"
)

// sampleFile is a file with a fact, a string and a string that has expired.
func sampleFile(t *testing.T, o rdb.FileOptions) []byte {
	var out bytes.Buffer
	w := rdb.NewFileWriter(&out, o)
	require.NoError(t, w.Header([]rdb.Aux{{Name: "redis-ver", Value: "7.2.0"}}))
	require.NoError(t, w.Function([]byte("#!lua name=f")))
	require.NoError(t, w.SelectDB(3, 2, 1))
	require.NoError(t, w.Key(rdb.Entry{Key: []byte("a"), Value: rdb.Value{Bytes: []byte("1")}, Idle: -1, Freq: -1}))
	require.NoError(t, w.Key(rdb.Entry{Key: []byte("key"), Value: rdb.Value{Bytes: []byte("value")}, ExpireAt: 1, Idle: -1, Freq: -1}))
	require.NoError(t, w.Close())
	return out.Bytes()
}

func checkFile(t *testing.T, b []byte) (text string, status int) {
	path := filepath.Join(t.TempDir(), "dump.rdb")
	require.NoError(t, os.WriteFile(path, b, 0o644))
	var out bytes.Buffer
	status = runCheckRDB([]string{path}, &out, &out)
	return string(bytes.ReplaceAll(out.Bytes(), []byte(path), []byte("FILE"))), status
}

func TestCheckRDB(t *testing.T) {
	const head = "[offset 0] Checking RDB file FILE\n[offset 26] AUX FIELD redis-ver = '7.2.0'\n[offset 42] Selecting DB ID 3\n"
	file := sampleFile(t, rdb.FileOptions{Checksum: true})
	text, status := checkFile(t, file)
	require.Equal(t, head+"[offset 79] Checksum OK\n[offset 79] \\o/ RDB looks OK! \\o/\n[info] 2 keys read\n[info] 1 expires\n[info] 1 already expired\n[info] 1 libraries of functions read\n", text)
	require.Zero(t, status)

	text, status = checkFile(t, sampleFile(t, rdb.FileOptions{}))
	require.Contains(t, text, "[offset 79] RDB file was saved with checksum disabled: no check performed.\n[offset 79] \\o/ RDB looks OK! \\o/\n")
	require.Zero(t, status)

	text, status = checkFile(t, file[:67])
	require.Equal(t, head+"--- RDB ERROR DETECTED ---\n[offset 65] Unexpected EOF reading RDB file\n[additional info] While doing: read-object-value\n"+
		"[additional info] Reading key 'key'\n[additional info] Reading type 0 (string)\n[info] 1 keys read\n[info] 0 expires\n[info] 0 already expired\n[info] 1 libraries of functions read\n", text)
	require.Equal(t, 1, status)

	for at, want := range map[int]string{
		0: "[offset 9] Wrong signature trying to load DB from file", 5: "Can't handle RDB format version 9011",
		72: "[offset 79] RDB CRC error", 59: "[offset 59] corrupt value at byte 59: unknown value type 99",
	} {
		bad := bytes.Clone(file)
		bad[at] = map[int]byte{0: 'X', 5: '9', 72: 0, 59: 99}[at]
		text, status = checkFile(t, bad)
		require.Contains(t, text, want, at)
		require.Equal(t, 1, status)
	}

	var out bytes.Buffer
	require.Equal(t, 1, runCheckRDB([]string{"no/such/file"}, &out, &out))
	require.Contains(t, out.String(), "no such file")
	out.Reset()
	require.Equal(t, 1, runCheckRDB(nil, &out, &out))
	require.Equal(t, cmdhelp.Text(checkRDBCommand()), out.String())
}

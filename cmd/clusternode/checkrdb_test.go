package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/cmdhelp"
)

func checkFile(t *testing.T, b []byte) (text string, status int) {
	path := filepath.Join(t.TempDir(), "dump.rdb")
	require.NoError(t, os.WriteFile(path, b, 0o644))
	var out bytes.Buffer
	status = runCheckRDB([]string{path}, &out, &out)
	return string(bytes.ReplaceAll(out.Bytes(), []byte(path), []byte("FILE"))), status
}

func TestCheckRDBStatus(t *testing.T) {
	text, status := checkFile(t, []byte(preamble))
	require.Contains(t, text, "RDB looks OK!")
	require.Zero(t, status)
	_, status = checkFile(t, []byte(preamble[:14]))
	require.Equal(t, 1, status)

	var out bytes.Buffer
	require.Equal(t, 1, runCheckRDB([]string{"no/such/file"}, &out, &out))
	require.Contains(t, out.String(), "no such file")
	out.Reset()
	require.Equal(t, 1, runCheckRDB(nil, &out, &out))
	require.Equal(t, cmdhelp.Text(checkRDBCommand()), out.String())
}

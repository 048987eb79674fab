package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChecksRecognizeDirectories(t *testing.T) {
	t.Chdir(t.TempDir())
	const branch = "archive/aaaaaaaaaaaaaaaa/bbbbbbbbbbbbbbbb/cccccccccccccccc"
	index := fmt.Sprintf(`{"files": [{"file": "a.rdb", "slots": "0-16383", "sha256": "%x"}]}`, sha256.Sum256([]byte(preamble)))
	files := map[string]string{
		branch + "/layout/00000000.json": "{}",
		"backup/backup.json":             index, "backup/a.rdb": preamble,
		"lacking/backup.json": index,
		"swapped/backup.json": strings.Replace(index, `"sha256": "`, `"sha256": "0`, 1), "swapped/a.rdb": preamble,
		"node/appendonlydir/a.aof.manifest":   "file a.aof.1.incr.aof seq 1 type i\n",
		"node/appendonlydir/a.aof.1.incr.aof": "*1\r\n$4\r\nPING\r\n",
	}
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	for line, want := range map[string]struct {
		status int
		text   string
	}{
		"rdb backup":                            {0, "The backup in backup is valid"},
		"rdb backup/backup.json":                {0, "The backup in backup is valid"},
		"rdb lacking":                           {1, "a.rdb is missing"},
		"rdb swapped":                           {1, "has the SHA-256 checksum"},
		"rdb archive":                           {1, "clusternode cluster archive archive verify"},
		"rdb node":                              {1, "clusternode check-aof node/appendonlydir/a.aof.manifest"},
		"rdb node/appendonlydir/a.aof.manifest": {1, "clusternode check-aof node/appendonlydir/a.aof.manifest"},
		"rdb .":                                 {1, `Specify one of these: "archive" "backup"`},
		"aof node":                              {0, "All AOF files and manifest are valid"},
		"aof node/appendonlydir":                {0, "All AOF files and manifest are valid"},
		"aof --fix backup/backup.json":          {1, "clusternode check-rdb backup"},

		"aof --fix " + branch + "/layout/00000000.json": {1, "is a part of an archive"},
	} {
		var out bytes.Buffer
		words, status := strings.Fields(line), 0
		if words[0] == "rdb" {
			status = runCheckRDB(words[1:], &out, &out)
		} else {
			status = runCheckAOF(words[1:], strings.NewReader("y\n"), &out, &out)
		}
		require.Equal(t, want.status, status, "%s: %s", line, &out)
		require.Contains(t, out.String(), want.text, line)
	}
	for name, text := range files {
		got, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Equal(t, text, string(got), name)
	}
}

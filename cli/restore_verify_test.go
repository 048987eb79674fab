package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"clusternode/internal/admin/backup"

	"github.com/stretchr/testify/require"
)

func TestRestoreVerifiesBackup(t *testing.T) {
	m := newMockCluster(t)
	// A zero checksum is what rdbchecksum no writes. Only backup.json can reveal damage to such a file.
	m.mu.Lock()
	clear(m.dump[len(m.dump)-8:])
	m.mu.Unlock()
	original := t.TempDir()
	require.Zero(t, run(t, "backup", m.addrs[0], "--to", original).status)
	shards, err := filepath.Glob(filepath.Join(original, "*.rdb"))
	require.NoError(t, err)
	first, last := filepath.Base(shards[0]), filepath.Base(shards[1])

	replace := func(old, new string) func(string) string {
		return func(text string) string {
			require.Contains(t, text, old)
			return strings.Replace(text, old, new, 1)
		}
	}
	const accepted = "the answer was not yes"
	const unverified = "is not verified"
	for name, c := range map[string]struct {
		file string
		edit func(string) string // nil removes the file
		from string
		want string
	}{
		"intact":          {last, strings.Clone, "", accepted},
		"no version":      {backup.IndexName, replace(`"version": 1,`, ""), "", accepted},
		"byte order mark": {backup.IndexName, replace("{", "\ufeff{"), "", accepted},
		"UTF-16":          {backup.IndexName, func(s string) string { return "\xff\xfe" + strings.Join(strings.Split(s, ""), "\x00") + "\x00" }, "", accepted},
		"no index":        {backup.IndexName, nil, "", unverified},
		"no checksum":     {backup.IndexName, replace("sha256", "other"), "", unverified},
		"changed":         {last, replace("redis-ver", "redis-vex"), "", "SHA-256"},
		"changed alone":   {last, replace("redis-ver", "redis-vex"), last, "SHA-256"},
		"sibling missing": {first, nil, last, accepted},
		"longer":          {last, func(s string) string { return s + "x" }, "", "bytes, but backup.json records"},
		"shorter":         {last, func(s string) string { return s[:100] }, "", "has 100 bytes"},
		"missing":         {last, nil, "", last + " is missing"},
		"unlisted":        {"dump.rdb", func(string) string { return string(m.dump) }, "", "dump.rdb is not part of the backup"},
		"listed twice":    {backup.IndexName, replace(last, first), "", "is listed twice"},
		"outside":         {backup.IndexName, replace(last, "../"+last), "", "is missing"},
		"newer":           {backup.IndexName, func(string) string { return `{"files": {}, "version": 4}` }, "", "format version 4"},
		"version zero":    {backup.IndexName, replace(`"version": 1`, `"version": 0`), "", "format version 0"},
		"truncated index": {backup.IndexName, func(s string) string { return s[:100] }, "", "not valid UTF-8 JSON"},
	} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, os.DirFS(original)))
		if path := filepath.Join(dir, c.file); c.edit == nil {
			require.NoError(t, os.Remove(path))
		} else {
			text, _ := os.ReadFile(path) // A missing file is created.
			require.NoError(t, os.WriteFile(path, []byte(c.edit(string(text))), 0o600))
		}
		contacted := false
		m.intercept(func(string) string { contacted = true; return "" })
		got := run(t, "restore", m.addrs[0], "--from", filepath.Join(dir, c.from))
		m.intercept(nil)
		require.Contains(t, got.out+got.err, c.want, name)
		require.Equal(t, c.want == unverified, strings.Contains(got.out, unverified), name)
		require.Equal(t, slices.Contains([]string{accepted, unverified}, c.want), contacted, name)
	}
}

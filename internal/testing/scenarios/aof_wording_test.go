//go:build oracle

package scenarios

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestAOFErrorsAreWordedAsInRedis: an alert that matches Redis' log matches ours.
func TestAOFErrorsAreWordedAsInRedis(t *testing.T) {
	t.Parallel()
	const (
		set   = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n"
		one   = "file one seq 1 type i\n"
		two   = "file two seq 2 type i\n"
		fatal = "*** FATAL AOF MANIFEST FILE ERROR ***"
	)
	for _, tc := range []struct {
		manifest, first string
		want            []string
	}{
		{"", set, []string{fatal, "Found an empty AOF manifest"}},
		{one + "file x\n", set, []string{fatal, "Reading the manifest file, at line 2", ">>> 'file x'", "Invalid AOF manifest file format"}},
		{"file one seq x type i\n", set, []string{fatal, "Invalid AOF manifest file format"}},
		{strings.TrimSpace(one), set, []string{fatal, "The AOF manifest file contains too long line"}},
		{"file one seq 1 type x\n", set, []string{fatal, "Unknown AOF file type"}},
		{"file a/b seq 1 type i\n", set, []string{fatal, "File can't be a path, just a filename"}},
		{"file one seq 1 type b\nfile two seq 2 type b\n", set, []string{fatal, "Found duplicate base file information"}},
		{two + one, set, []string{fatal, "Found a non-monotonic sequence number"}},
		{"file gone seq 1 type i\n", set, []string{"Unable to obtain the AOF file gone length. stat: No such file or directory"}},
		{one + two, set[:20], []string{"Fatal error: the truncated file is not the last file"}},
		{one + two, "*1\r\n$5\r\nMULTI\r\n" + set, []string{"Revert incomplete MULTI/EXEC transaction in AOF file one"}},
		{one, "x" + set, []string{"Bad file format reading the append only file one: make a backup of your AOF file, then use "}},
		{"file one seq 1 type b\n", "REDIS0011\xfa\x05ab", []string{"Short read or OOM loading DB. Unrecoverable error, aborting now."}},
	} {
		for _, server := range []string{"redis72", ours} {
			dir := t.TempDir()
			require.NoError(t, os.Mkdir(aofPath(dir), 0o755))
			for name, text := range map[string]string{manifestName: tc.manifest, "one": tc.first, "two": set} {
				require.NoError(t, os.WriteFile(aofPath(dir, name), []byte(text), 0o644))
			}
			log := refuses(t, binary(t, server), dir)
			for _, want := range tc.want {
				require.Contains(t, log, want, server)
			}
		}
	}
}

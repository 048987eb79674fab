package aof

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func markerName(l *Log) string { return l.Seals().marker(l.markerPrefix()).Name }

var plainEntry = regexp.MustCompile(`^file (\S+) seq [1-9]\d* type [bih]( prefix \S+)?( checksum \S+)?\n$`)

// requireOnlyRealFiles checks what a backup script relies on.
func requireOnlyRealFiles(t *testing.T, dir string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, ManifestName(testName)))
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		require.Regexp(t, plainEntry, line)
		require.FileExists(t, filepath.Join(dir, plainEntry.FindStringSubmatch(line)[1]))
	}
}

func TestManifestListsOnlyRealFiles(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	requireOnlyRealFiles(t, dir)
	require.NoError(t, l.Append([]byte(cmd("SET", "a", "1"))))
	require.NoError(t, l.End(Place{}))
	secret, size := l.Seals().Secret, l.Size()

	// A copy without the marker keeps its seals, and gets the file back.
	require.NoError(t, os.Remove(filepath.Join(dir, markerName(l))))
	l = open(t, dir)
	require.Equal(t, Seals{Secret: secret}, l.Seals())
	require.NoError(t, l.Continue(size))
	require.NoError(t, l.End(Place{}))
	requireOnlyRealFiles(t, dir)
	require.Equal(t, Seals{Secret: secret, From: size}, open(t, dir).Seals())
}

func TestManifestOfEarlierReleases(t *testing.T) {
	const legacy = "# seal 148f5948f006cf63 27\nfile never.written seq 1 type h\n"
	const stale = "appendonly.aof.seal-00000000000000ff" // listed before a rollback
	dir := t.TempDir()
	for name, text := range map[string]string{
		ManifestName(testName): legacy + "file " + stale + " seq 9 type h\nfile i seq 1 type i\n",
		stale:                  "",
		"i":                    cmd("SET", "a", "1"),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	want := Seals{Secret: 0x148f5948f006cf63, From: 27}
	l := open(t, dir)
	require.Equal(t, want, l.Seals())
	require.NoError(t, l.Continue(27))
	requireOnlyRealFiles(t, dir)
	require.Equal(t, want, open(t, dir).Seals())
	require.NoError(t, l.Sweep())
	require.NoError(t, l.End(Place{}))
	require.ElementsMatch(t, []string{ManifestName(testName), markerName(l), "i"}, names(t, dir))
}

func TestMarkersDoNotAccumulate(t *testing.T) {
	dir := t.TempDir()
	for range 3 { // each start ends before its first manifest
		require.NoError(t, open(t, dir).createMarker())
	}
	require.Len(t, names(t, dir), 1)
}

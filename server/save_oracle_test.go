//go:build oracle

package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestFilesOfRealServers: what they save is loaded here, and what is saved here is
// loaded there; DEBUG DIGEST is the same on both sides.
func TestFilesOfRealServers(t *testing.T) {
	for name, version := range map[string]string{"redis": "10", "redis8": "11", "valkey": "11"} {
		t.Run(name, func(t *testing.T) {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			dir := t.TempDir()
			n := startNode(t, !haveLoops, "--dir", dir, "--rdb-version", version)
			c := n.dial()
			c.fill()
			want := strings.TrimPrefix(c.do("DEBUG", "DIGEST"), "+")
			require.Equal(t, "+OK", c.do("SAVE"))
			n.s.Close()

			o := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: []string{"--enable-debug-command", "yes"}})
			conn, err := testserver.Dial(o.Addr)
			require.NoError(t, err)
			defer conn.Close()
			theirs := func(args ...string) string {
				v, err := conn.Do(args...)
				require.NoError(t, err)
				return v.Str
			}
			require.Contains(t, o.Log(), "keys loaded: 16")
			if name != "redis" { // its digest of scores had another form
				require.Equal(t, want, theirs("DEBUG", "DIGEST"))
			}
			require.Equal(t, "OK", theirs("SET", "written", "there"))
			require.Equal(t, "OK", theirs("SAVE"))
			digest := theirs("DEBUG", "DIGEST")
			o.Kill()

			require.FileExists(t, filepath.Join(dir, "dump.rdb"))
			n = startNode(t, !haveLoops, "--dir", dir)
			<-n.s.Loaded()
			require.NoError(t, n.s.Err())
			c = n.dial()
			require.Equal(t, ":16", c.do("DBSIZE"))
			if name != "redis" {
				require.Equal(t, "+"+digest, c.do("DEBUG", "DIGEST"))
			}
			files, err := os.ReadDir(dir)
			require.NoError(t, err)
			for _, f := range files {
				require.False(t, strings.HasPrefix(f.Name(), "temp-"), f.Name())
			}
		})
	}
}

//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

func (p part) String() string { return fmt.Sprintf("file %s seq %d type %s\n", p.name, p.seq, p.kind) }

// writeManifest replaces the manifest.
func writeManifest(t *testing.T, dir string, all ...part) {
	t.Helper()
	var text strings.Builder
	for _, p := range all {
		text.WriteString(p.String())
	}
	require.NoError(t, os.WriteFile(aofPath(dir, manifestName), []byte(text.String()), 0o644))
}

// manifests are what became of a manifest with a base and two parts, by hand or by a bad disk.
var manifests = []struct {
	name  string
	wrong bool // the server must not start
	edit  func(base, first, second string) string
}{
	{"as it was", false, func(base, first, second string) string { return base + first + second }},
	{"with a comment", false, func(base, first, second string) string { return "# by hand\n" + base + first + second }},
	{"with a word of a later version", false, func(base, first, second string) string {
		return base + first + strings.TrimSuffix(second, "\n") + " startoffset 1\n"
	}},
	{"empty", true, func(string, string, string) string { return "" }},
	{"two bases", true, func(base, first, second string) string { return base + base + first + second }},
	{"one part twice", true, func(base, first, second string) string { return base + first + first + second }},
	{"parts in the wrong order", true, func(base, first, second string) string { return base + second + first }},
	{"a line without its end", true, func(base, first, second string) string { return base + first + second[:len(second)-8] }},
	{"a line without a type", true, func(base, first, second string) string {
		return base + first + strings.Replace(second, " type i", "", 1)
	}},
	{"a type that nobody knows", true, func(base, first, second string) string {
		return base + first + strings.Replace(second, "type i", "type x", 1)
	}},
	{"a number that is none", true, func(base, first, second string) string {
		return base + first + strings.Replace(second, "seq ", "seq x", 1)
	}},
	{"a path for a name", true, func(base, first, second string) string {
		return base + first + strings.Replace(second, "file ", "file ../", 1)
	}},
	{"a file that is not there", true, func(base, first, second string) string {
		return base + first + strings.Replace(second, "file ", "file another-", 1)
	}},
	{"text", true, func(string, string, string) string { return "this is no manifest\n" }},
}

// TestAOFManifest: a manifest that does not say for sure which files to read, and in which order, stops the start, and nothing is
// changed.
func TestAOFManifest(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		dir, whole := twoParts(t, bin)
		all := parts(t, dir)
		require.Equal(t, []string{"b", "i", "i"}, []string{all[0].kind, all[1].kind, all[2].kind})
		for _, m := range manifests {
			t.Run(m.name, func(t *testing.T) {
				t.Parallel()
				dir := copyOf(t, dir)
				text := m.edit(all[0].String(), all[1].String(), all[2].String())
				require.NoError(t, os.WriteFile(aofPath(dir, manifestName), []byte(text), 0o644))
				if !m.wrong {
					require.Equal(t, whole, startLogged(t, bin, dir).digest())
					return
				}
				before := files(t, dir)
				refuses(t, bin, dir)
				require.Empty(t, changed(before, files(t, dir)))
			})
		}
		t.Run("a file is gone", func(t *testing.T) {
			t.Parallel()
			for i := range all {
				dir := copyOf(t, dir)
				require.NoError(t, os.Remove(aofPath(dir, all[i].name)))
				before := files(t, dir)
				require.Contains(t, refuses(t, bin, dir), all[i].name)
				require.Empty(t, changed(before, files(t, dir)))
			}
		})
	})
}

// twoParts leaves a folder with a base and two parts after it, and says what it holds.
func twoParts(t *testing.T, bin testserver.Binary) (dir, digest string) {
	t.Helper()
	n := startLogged(t, bin, "")
	fill(t, n, mixed{keys: 300})
	n.rewrites()
	n.until("end of the old files", func() bool {
		left, err := filepath.Glob(aofPath(n.Dir, "*.aof.[0-9]*"))
		return err == nil && len(left) == 2
	})
	fill(t, n, mixed{keys: 300, seed: 2})
	n.do("CONFIG", "SET", "rdb-key-save-delay", "100000")
	n.do("BGREWRITEAOF")
	n.await("aof_rewrite_in_progress", "1")
	n.do("RPUSH", "list", "1", "2")
	digest = n.digest()
	n.Crash()
	return copyOf(t, n.Dir), digest
}

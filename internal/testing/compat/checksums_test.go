package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// A node loads a file whose checksum it does not recognize, with at most a warning. That released files load therefore
// does not show that their checksums still protect them.
func TestReleasedChecksumsAreVerified(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	appendOnly := []string{"--appendonly", "yes"}
	cases := []struct {
		name, dir, file string
		after           string // the test flips a bit of the byte after this text, and the file stays well-formed
		args            []string
	}{
		{"increment", "aof", "appendonlydir/*.incr.aof", "incr:tex", appendOnly},
		{"base", "aof-no-preamble", "appendonlydir/*.base.aof", "base:tex", appendOnly},
		{"manifest", "aof", "appendonlydir/*.manifest", " seq ", appendOnly},
		{"nodes.conf", "cluster-async-rdb/single", "nodes.conf", "currentEpoch ", clusterArgs("")},
		{"acl", "config", "users.acl", "user ap", []string{"--aclfile", "users.acl"}},
	}
	// The releases that have a checksum for the ACL file also have the others.
	for _, checksum := range glob(t, "../../../testdata/release", "*/config/users.acl.checksum") {
		root := filepath.Dir(filepath.Dir(checksum))
		for _, c := range cases {
			t.Run(filepath.Base(root)+"/"+c.name, func(t *testing.T) {
				options := func() testserver.Options {
					dir := t.TempDir()
					require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, c.dir))))
					return testserver.Options{Dir: dir, Args: c.args}
				}
				intact := testserver.Start(t, current(t), options())
				require.NotRegexp(t, "was edited|no checksum", intact.Log())

				damaged := options()
				flipBit(t, glob(t, damaged.Dir, c.file)[0], c.after)
				s, err := testserver.Launch(current(t), damaged)
				if err == nil {
					s.Kill()
				}
				require.ErrorContains(t, err, "checksum mismatch")
			})
		}
	}
}

// flipBit changes the byte that follows the first occurrence of a text in a file.
func flipBit(t *testing.T, file, after string) {
	text := readFile(t, file)
	require.Contains(t, text, after)
	data := []byte(text)
	data[strings.Index(text, after)+len(after)] ^= 1
	writeFile(t, file, string(data))
}

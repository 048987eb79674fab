package compat

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// startArchiving starts a standalone server in nodeDir, with an archive in the directory store.
func startArchiving(t *testing.T, bin testserver.Binary, nodeDir, store string) *testserver.Server {
	return testserver.Start(t, bin, testserver.Options{Dir: nodeDir, Args: []string{
		"--archive-url", "file://" + store, "--archive-retention", "36500d", "--archive-max-delay", "100ms",
	}})
}

// loadArchive restores what was uploaded. Then the node uploads its spool, which has the rest.
func loadArchive(t *testing.T, bin testserver.Binary, dir, want string) {
	store := filepath.Join(dir, "store")
	target := testserver.Start(t, bin, testserver.Options{})
	restore := []string{"restore", target.Addr, "--from", "file://" + store, "--replace", "--yes", "--at"}
	admin(t, bin, append(restore, "latest")...)
	require.Equal(t, readFile(t, filepath.Join(dir, "uploaded")), content(t, target))

	// A spool is named after the URL, which was another one during the recording.
	spools, err := filepath.Glob(filepath.Join(dir, "node", "dump.rdb.archive", "spool-*"))
	require.NoError(t, err)
	require.Len(t, spools, 1)
	name := fmt.Sprintf("spool-%.8x", sha256.Sum256([]byte("file://"+store+"\n")))
	require.NoError(t, os.Rename(spools[0], filepath.Join(filepath.Dir(spools[0]), name)))
	startArchiving(t, bin, filepath.Join(dir, "node"), store)
	restore = append(restore, readFile(t, filepath.Join(dir, "spooled-at")))
	poll.Until(t, func() bool {
		return exec.Command(bin.Path, append([]string{"cluster"}, restore...)...).Run() == nil
	}, "the upload of the spool")
	require.Equal(t, want, content(t, target))
}

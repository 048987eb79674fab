package compat

import (
	"crypto/sha256"
	"encoding/json"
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

// restored returns a new standalone server with the keys that `cluster restore` reads from a source.
func restored(t *testing.T, bin testserver.Binary, from string, options ...string) *testserver.Server {
	s := testserver.Start(t, bin, testserver.Options{})
	admin(t, bin, append([]string{"restore", s.Addr, "--from", from, "--yes"}, options...)...)
	return s
}

// loadFlush finds the FLUSHALL in an archive, and restores the point before it.
func loadFlush(t *testing.T, bin testserver.Binary, dir, want string) {
	url, since := "file://"+filepath.Join(dir, "store"), readFile(t, filepath.Join(dir, "since"))
	out, err := exec.Command(bin.Path, "cluster", "archive", url, "flushes", "--since", since, "--json").Output()
	require.NoError(t, err, "%s", out)
	var found struct {
		Flushes []struct{ Before, Command string }
	}
	require.NoError(t, json.Unmarshal(out, &found), "%s", out)
	flushes := found.Flushes
	require.Len(t, flushes, 1)
	require.Equal(t, "FLUSHALL", flushes[0].Command)
	require.Equal(t, want, content(t, restored(t, bin, url, "--at", flushes[0].Before)))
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

package server

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/filecheck"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// editAOF stops the node and replaces text in its increment. It returns the path of the manifest.
func (n *restartable) editAOF(t *testing.T, old, with string) string {
	n.s.Close()
	paths, err := filepath.Glob(filepath.Join(n.appendDir(), "*.incr.aof"))
	require.NoError(t, err)
	path := paths[len(paths)-1]
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(text), old)
	require.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(text), old, with, 1)), 0o644))
	return filepath.Join(n.appendDir(), "appendonly.aof.manifest")
}

func TestAOFChecksumRemedies(t *testing.T) {
	t.Parallel()
	for want, remedy := range map[string]filecheck.AOFOptions{
		"amount=9000": {AcceptEdits: true},
		"amount=5":    {Fix: true, Confirm: func() bool { return true }},
	} {
		n := &restartable{args: []string{"--dir", t.TempDir(), "--appendonly", "yes"}}
		n.start(t)
		n.do("SET", "balance", "amount=5")
		n.do("SET", "balance", "amount=1000")
		manifest := n.editAOF(t, "=1000", "=9000")
		refused := startNode(t, false, n.args...)
		<-refused.s.Done()
		require.ErrorContains(t, refused.s.Err(), "checksum mismatch")
		for _, path := range []string{manifest, filepath.Join(n.appendDir(), "appendonly.aof.1.incr.aof")} {
			require.False(t, filecheck.AOF(path, filecheck.AOFOptions{}, func(string) {}))
		}
		require.True(t, filecheck.AOF(manifest, remedy, func(string) {}))
		n.start(t)
		require.Contains(t, n.do("GET", "balance"), want)
	}
}

func TestAOFIsSealedWithoutFsync(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := new(restartable)
	n.start(t, "--appendonly", "yes", "--appendfsync", "no")
	n.do("SET", "k", "last")
	poll.Until(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(n.appendDir(), "appendonly.aof.1.incr.aof"))
		return strings.Contains(string(text), "last\r\n#CRC:")
	}, "a checksum follows the write")
}

func TestEditedDataNeedsFullResynchronization(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for role, want := range map[string]string{"primary": "edited", "replica": "intact!"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			free, err := testserver.FreePort()
			require.NoError(t, err)
			port := strconv.Itoa(free)
			primary := &restartable{args: []string{"--dir", t.TempDir(), "--appendonly", "yes", "--port", port, "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0"}}
			replica := &restartable{args: []string{"--dir", t.TempDir(), "--appendonly", "yes", "--replicaof", "127.0.0.1", port}}
			primary.start(t)
			replica.start(t)
			replica.eventually(t, "master_link_status:up", "INFO", "replication")
			<-replica.s.aof.Current().Based()
			primary.do("SET", "k", "intact!")
			replica.eventually(t, "intact!", "GET", "k")
			primary.s.Close()
			replica.s.Close()

			edited := map[string]*restartable{"primary": primary, "replica": replica}[role]
			edited.editAOF(t, "$7\r\nintact!", "$6\r\nedited")
			edited.start(t) // gives the file new checksums, which must not hide the edit from the next start
			require.Equal(t, role == "replica", edited.s.clusterData().Edited)
			edited.s.Close()
			primary.start(t)
			replica.start(t)
			replica.eventually(t, "master_link_status:up", "INFO", "replication")
			require.Contains(t, replica.do("GET", "k"), want)
			require.False(t, edited.s.clusterData().Edited)
			require.DirExists(t, filepath.Join(replica.dir(), "retained"))
		})
	}
}

func TestDamagedBaseIsNotSentToFix(t *testing.T) {
	t.Parallel()
	n := &restartable{args: []string{"--dir", t.TempDir(), "--aof-use-rdb-preamble", "no"}}
	n.start(t)
	n.do("SET", "balance", "amount=1000")
	n.do("SAVE")
	n.s.Close()
	n.args = append(n.args, "--appendonly", "yes")
	n.start(t) // makes the base from the RDB file
	n.s.Close()
	base := filepath.Join(n.appendDir(), "appendonly.aof.1.base.aof")
	text, err := os.ReadFile(base)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(base, []byte(strings.Replace(string(text), "=1000", "=9000", 1)), 0o644))

	refused := startNode(t, false, n.args...)
	<-refused.s.Done()
	advice := refused.s.Err().Error()
	manifest := filepath.Join(n.appendDir(), "appendonly.aof.manifest")
	require.False(t, filecheck.AOF(manifest, filecheck.AOFOptions{}, func(line string) { advice += line }))
	require.NotContains(t, advice, "--fix")
	require.True(t, filecheck.AOF(manifest, filecheck.AOFOptions{AcceptEdits: true}, func(string) {}))
	n.start(t)
	require.Contains(t, n.do("GET", "balance"), "amount=9000")
}

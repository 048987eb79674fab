package server

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// retainedKeys starts a node from a copy of the retained files, and returns its DBSIZE.
func (n *restartable) retainedKeys(t *testing.T, appendOnly string) string {
	dir, other := t.TempDir(), new(restartable)
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(n.dir(), "retained"))))
	other.start(t, "--dir", dir, "--appendonly", appendOnly)
	return other.do("DBSIZE")
}

func TestReplicaRetainsFilesWhenItsPrimaryReturnsEmpty(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, mode := range []string{"disabled no", "disabled yes", "swapdb no", "swapdb yes"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			load, appendOnly, _ := strings.Cut(mode, " ")
			port, err := testserver.FreePort()
			require.NoError(t, err)
			p := &restartable{args: []string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16kb"}}
			r := &restartable{args: []string{"--dir", t.TempDir(), "--repl-diskless-load", load, "--appendonly", appendOnly, "--save", "3600 1"}}
			p.start(t)
			r.start(t)
			r.hurry()
			r.do("REPLICAOF", "127.0.0.1", strconv.Itoa(port))
			r.eventually(t, "master_link_status:up", "INFO")
			p.do("MSET", "a", "1", "b", "2")
			r.eventually(t, ":2", "DBSIZE")

			// A replica that has only fallen behind retains nothing.
			r.do("REPLICAOF", "127.0.0.1", "0")
			p.eventually(t, "connected_slaves:0", "INFO")
			for range 4 {
				p.do("SET", "c", strings.Repeat("x", 1<<20))
			}
			r.do("REPLICAOF", "127.0.0.1", strconv.Itoa(port))
			r.eventually(t, ":3", "DBSIZE")
			require.Equal(t, "2", p.testNode.info("stats", "sync_full"))
			require.NotContains(t, r.do("INFO", "persistence"), "retained")

			p.do("SET", "unsaved", "4")
			r.eventually(t, ":4", "DBSIZE")
			for range 2 {
				p.s.Close()
				p.start(t)
				r.eventually(t, ":0", "DBSIZE")
				p.do("SET", "later", "1")
				r.eventually(t, ":1", "DBSIZE")
			}
			r.s.Close()
			r.start(t)
			require.Contains(t, r.testNode.info("persistence", "retained_files_reason"), "replaced 4 keys with 0")
			require.Equal(t, ":4", r.retainedKeys(t, appendOnly))
		})
	}
}

func TestFilesThatAppendonlyIgnoresAreRetained(t *testing.T) {
	t.Parallel()
	for writes, loads := range map[string]string{"yes": "no", "no": "yes"} {
		n := &restartable{args: []string{"--dir", t.TempDir()}}
		n.start(t, "--appendonly", "yes")
		n.do("CONFIG", "SET", "appendonly", writes)
		n.do("SET", "a", "1")
		if writes == "no" {
			n.do("SAVE")
		}
		n.s.Close()
		n.start(t, "--appendonly", loads)
		require.Equal(t, ":0", n.do("DBSIZE"))
		require.Equal(t, "+OK", n.do("SAVE"))
		require.Equal(t, ":1", n.retainedKeys(t, writes))
	}
}

func TestResynchronizationRetainsUnsavedWrites(t *testing.T) {
	t.Parallel()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	p := new(restartable)
	p.start(t, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0")
	p.do("MSET", "a", "1", "b", "2", "c", "3")
	for _, load := range []string{"disabled", "swapdb"} {
		r := &restartable{args: []string{"--dir", t.TempDir(), "--repl-diskless-load", load}}
		r.start(t)
		r.do("SET", "saved", "v")
		r.do("SAVE")
		r.do("SET", "unsaved", "v")
		r.do("REPLICAOF", "127.0.0.1", strconv.Itoa(port))
		r.eventually(t, ":3", "DBSIZE")
		require.Equal(t, ":2", r.retainedKeys(t, "no"))
	}
}

func TestPromotionDoesNotWaitForRetention(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 3, "--repl-diskless-load", "swapdb", "--cluster-durability", "async")
	a, b, r := nodes[0], nodes[1], nodes[2]
	r.replicateUntilListed(t, a)
	a.s.Close()
	r.eventually(t, "disconnected", "CLUSTER", "NODES")

	// A snapshot that nobody reads holds up the one to be retained.
	unread, sink := io.Pipe()
	defer unread.Close()
	r.s.snaps.Request(&snapshot.Request{Form: snapshot.Form{Base: snapshot.BaseArchive}, Sink: sink, Done: func(error) {}})
	require.Equal(t, "+OK", r.do("CLUSTER", "REPLICATE", b.id()))
	poll.Until(t, r.s.snaps.TransferWaits, "the retention begins")
	require.False(t, r.s.clusterData().Loading)

	following := r.s.repl.link.Done()
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER", "TAKEOVER"))
	<-following
	require.NoDirExists(t, r.dir()+"/retained.new")
}

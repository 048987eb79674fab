package server

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/snapshottest"
	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
	"clusternode/rdb"
	"clusternode/replication/replstate"
)

// load loads a file.
func (n *testNode) load(file []byte, o snapshot.LoadOptions) (*keyspace.Staged, snapshot.LoadResult, error) {
	return n.s.snaps.Load(bytes.NewReader(file), int64(len(file)), o)
}

// TestLoadFacts: what a file says of its place in a stream, and libraries.
func TestLoadFacts(t *testing.T) {
	n := startNode(t, !haveLoops)
	id := replstate.RandomID()
	file := snapshottest.RDB(t, []rdb.Aux{{Name: "redis-ver", Value: "7.2.4"}, {Name: "repl-stream-db", Value: "3"}, {Name: "repl-id", Value: id}, {Name: "repl-offset", Value: "77"}, {Name: "unknown", Value: "x"}},
		func(w *rdb.FileWriter) { require.NoError(t, w.Function([]byte("#!lua name=lib"))) })
	st, result, err := n.load(append(file, "more"...)[:len(file)], snapshot.LoadOptions{})
	require.NoError(t, err)
	st.Discard()
	require.Equal(t, snapshot.LoadResult{ReplID: id, ReplOffset: 77, StreamDB: 3, Libraries: []script.StoredLibrary{{Code: []byte("#!lua name=lib")}}, Rest: []byte{}}, result)
	n.s.ks.Gate(func() { n.s.scripting.functions.Set(result.Libraries) })
	require.Contains(t, string(n.hereAlone(t)), "#!lua name=lib")
	st, result, err = n.s.snaps.Load(bytes.NewReader(append(file, "more"...)), -1, snapshot.LoadOptions{})
	require.NoError(t, err)
	st.Discard()
	require.Equal(t, "more", string(result.Rest))
}

// hereAlone is here for a test that has not stopped the world.
func (n *testNode) hereAlone(t testing.TB) (file []byte) {
	n.s.ks.Gate(func() { file = n.here(t) })
	return file
}

// TestLoadErrors: each names the place; nothing is left of what was loaded, and the
// data is what it was.
func TestLoadErrors(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, !haveLoops)
	c := n.dial()
	c.fill()
	digest := c.do("DEBUG", "DIGEST")
	whole := n.hereAlone(t)
	used := n.s.ks.Memory().Used()
	for at := 0; at < len(whole); at += 1 + at/repeats(5, 20) {
		_, _, err := n.load(whole[:at], snapshot.LoadOptions{})
		require.ErrorContains(t, err, "at offset ", at)
	}
	twice := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, 2, 0))
		snapshottest.PutString(t, w, "twin", "1", 0)
		snapshottest.PutString(t, w, "twin", "2", 0)
	})
	_, _, err := n.load(twice, snapshot.LoadOptions{})
	require.ErrorIs(t, err, snapshot.ErrDuplicateKey)
	require.ErrorContains(t, err, `"twin"`)
	st, _, err := n.load(twice, snapshot.LoadOptions{Merge: true})
	require.NoError(t, err)
	require.Equal(t, 1, st.Keys())
	st.Discard()
	far := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) { require.NoError(t, w.SelectDB(16, 0, 0)) })
	_, _, err = n.load(far, snapshot.LoadOptions{})
	require.ErrorContains(t, err, "database 16 is out of range: only 16 databases are configured")
	require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
	poll.Until(t, func() bool { return n.s.ks.Memory().Used() <= used+used/10 })
}

// TestLoadCanceled: it ends at its next key.
func TestLoadCanceled(t *testing.T) {
	testrun.Tier2(t)
	n := startNode(t, !haveLoops, "--key-load-delay", "1000")
	file := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, 1e5, 0))
		for i := range 100_000 {
			snapshottest.PutString(t, w, fmt.Sprint(i), "1", 0)
		}
	})
	wanted := errors.New("enough")
	for _, async := range []bool{false, true} {
		c := n.dial()
		l := n.s.snaps.StartLoading(async, int64(len(file)))
		end := make(chan error, 1)
		go func() {
			_, _, err := n.load(file, snapshot.LoadOptions{Loading: l})
			end <- err
		}()
		if async {
			require.Equal(t, "+PONG", c.do("PING"))
			require.Equal(t, "1", c.infoField("async_loading"))
			require.Equal(t, "-LOADING Redis is loading the dataset in memory", c.do("BGSAVE"))
		} else {
			require.Equal(t, "-LOADING Redis is loading the dataset in memory", c.do("PING"))
			require.Equal(t, "1", c.infoField("loading"))
			require.Contains(t, c.findings(), health.Loading)
			require.Equal(t, fmt.Sprint(len(file)), c.infoField("loading_total_bytes"))
		}
		l.Cancel(wanted)
		require.ErrorIs(t, <-end, wanted)
		l.End()
		require.Equal(t, "+PONG", c.do("PING"))
	}
}

// TestLoadStops: a node that loads can be closed.
func TestLoadStops(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	file := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, 1e5, 0))
		for i := range 100_000 {
			snapshottest.PutString(t, w, fmt.Sprint(i), "1", 0)
		}
	})
	path := filepath.Join(dir, "dump.rdb")
	require.NoError(t, os.WriteFile(path, file, 0o600))
	n := startNode(t, !haveLoops, "--dir", dir, "--key-load-delay", "10000")
	require.True(t, !ended(n.s.Loaded()))
	n.s.Close()
	require.NoError(t, n.s.Err())
	n = startNode(t, !haveLoops, "--dir", dir)
	<-n.s.Loaded()
	require.Equal(t, ":100000", n.dial().do("DBSIZE"))
}

// TestSweepTemps: only what a dead process left goes.
func TestSweepTemps(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"temp-999999999.rdb", "temp-reload-999999999.rdb", "temp-1.rdb", "temp-x.rdb", "temp-09.rdb", "other.rdb", "temp-999999999.aof"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	startNode(t, !haveLoops, "--dir", dir)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	names := []string{}
	for _, e := range left {
		names = append(names, e.Name())
	}
	require.Equal(t, []string{"other.rdb", "temp-09.rdb", "temp-1.rdb", "temp-999999999.aof", "temp-x.rdb"}, names)
}

// TestHistoryResumes: a primary that starts from a file knows the history that it
// is from, and takes up its offset.
func TestHistoryResumes(t *testing.T) {
	dir := t.TempDir()
	id := replstate.RandomID()
	file := snapshottest.RDB(t, []rdb.Aux{{Name: "repl-stream-db", Value: "0"}, {Name: "repl-id", Value: id}, {Name: "repl-offset", Value: "1000"}}, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, 1, 0))
		snapshottest.PutString(t, w, "old", "1", 5)
		snapshottest.PutString(t, w, "a", "1", 0)
	})
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o600))
	n := startNode(t, !haveLoops, "--dir", dir)
	<-n.s.Loaded()
	c := n.dial()
	require.Equal(t, id, c.infoField("master_replid2"))
	require.Equal(t, "1001", c.infoField("second_repl_offset"))
	require.Equal(t, "1", c.infoField("repl_backlog_active"))
	require.Equal(t, fmt.Sprint(1000+len(encode("SELECT", "0")+encode("DEL", "old"))), c.infoField("master_repl_offset"))
	require.Equal(t, "1001", c.infoField("repl_backlog_first_byte_offset"))

	dir = t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), snapshottest.RDB(t, nil, func(*rdb.FileWriter) {}), 0o600))
	n = startNode(t, !haveLoops, "--dir", dir)
	<-n.s.Loaded()
	c = n.dial()
	require.Equal(t, strings.Repeat("0", 40), c.infoField("master_replid2"))
	require.Equal(t, "0", c.infoField("repl_backlog_active"))
}

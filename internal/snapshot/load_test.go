package snapshot_test

import (
	"bytes"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/errtext"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/snapshottest"
	"clusternode/keyspace"
	"clusternode/rdb"
	"clusternode/replication/replstate"
)

func load(n *snapshottest.Node, file []byte, o snapshot.LoadOptions) (*keyspace.Staged, snapshot.LoadResult, error) {
	return n.Snapshots.Load(bytes.NewReader(file), int64(len(file)), o)
}

// TestLoadExpired: a primary drops what has expired and says so, a replica keeps it.
func TestLoadExpired(t *testing.T) {
	n := snapshottest.New(t)
	now := time.Now().UnixMilli()
	file := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, 3, 2))
		snapshottest.PutString(t, w, "gone", "1", now-1000)
		snapshottest.PutString(t, w, "here", "1", now+1_000_000)
		require.NoError(t, w.SelectDB(2, 1, 0))
		snapshottest.PutString(t, w, "gone", "1", 1)
		snapshottest.PutString(t, w, "for ever", "1", 0)
	})
	var gone []string
	st, result, err := load(n, file, snapshot.LoadOptions{Expired: func(db int, key []byte) { gone = append(gone, fmt.Sprint(db, string(key))) }})
	require.NoError(t, err)
	require.Equal(t, 2, st.Keys())
	require.Equal(t, snapshot.LoadResult{Keys: 2, Expired: 2, ReplOffset: -1, StreamDB: -1, Rest: []byte{}}, result)
	require.Equal(t, []string{"0gone", "2gone"}, gone)
	st.Discard()
	st, result, err = load(n, file, snapshot.LoadOptions{KeepExpired: true})
	require.NoError(t, err)
	require.Equal(t, 4, st.Keys())
	require.Equal(t, 4, result.Keys)
	st.Discard()
}

// TestLoadAllocatesNothing: a collection of garbage has to wait for each thread of the process, and clients with it, so keys
// must not make any.
func TestLoadAllocatesNothing(t *testing.T) {
	n := snapshottest.New(t)
	const keys = 50_000
	file := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, keys, 0))
		for i := range keys {
			snapshottest.PutString(t, w, strconv.Itoa(i), "1", 0)
		}
	})
	allocations := testing.AllocsPerRun(1, func() {
		st, _, err := load(n, file, snapshot.LoadOptions{})
		require.NoError(t, err)
		st.Discard()
	})
	require.Less(t, allocations, float64(keys/10))
}

func TestLoadCancel(t *testing.T) {
	n := snapshottest.New(t)
	file := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		require.NoError(t, w.SelectDB(0, 1, 0))
		snapshottest.PutString(t, w, "a", "1", 0)
	})
	l := n.Snapshots.StartLoading(false, int64(len(file)))
	require.Same(t, l, n.Snapshots.CurrentLoad())
	require.True(t, n.Host.Loading.Load())
	n.Snapshots.Stop()
	st, _, err := load(n, file, snapshot.LoadOptions{Loading: l})
	require.ErrorIs(t, err, errtext.ErrStopping)
	require.Nil(t, st)
	l.End()
	require.Nil(t, n.Snapshots.CurrentLoad())
	require.False(t, n.Host.Loading.Load())
}

func TestResumeReplication(t *testing.T) {
	id := replstate.RandomID()
	for _, replica := range []bool{false, true} {
		n := snapshottest.New(t)
		n.Repl.Replica.Store(replica)
		file := snapshottest.RDB(t, []rdb.Aux{{Name: "repl-stream-db", Value: "0"}, {Name: "repl-id", Value: id}, {Name: "repl-offset", Value: "77"}}, func(w *rdb.FileWriter) {
			require.NoError(t, w.SelectDB(0, 1, 1))
			snapshottest.PutString(t, w, "expired", "1", 5)
		})
		dropped := 0
		st, result, err := n.Snapshots.LoadAtStart(bytes.NewReader(file), n.Snapshots.QuietLoading(int64(len(file))), replica, func(int, []byte) { dropped++ })
		require.NoError(t, err)
		st.Discard()
		var canResume bool
		n.Keyspace.Gate(func() { canResume = n.Snapshots.ResumeReplication(&result) })
		require.Equal(t, replica, canResume)
		require.Equal(t, int64(77), n.Repl.Stream.Offset())
		if replica {
			require.Zero(t, dropped)
			require.Equal(t, id, n.Repl.Identity().ID)
		} else {
			require.Equal(t, 1, dropped)
			require.NotEqual(t, id, n.Repl.Identity().ID)
			require.Equal(t, id, n.Repl.Identity().ID2)
		}
	}
}

package server

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/spill"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// A replica that is served from disk neither delays the writes of a synchronous shard nor misses one.
func TestDiskBufferInASynchronousShard(t *testing.T) {
	testrun.Tier2(t)
	if spill.InMemory(t.TempDir()) {
		t.Skip("the temporary directory is not on a disk")
	}
	t.Parallel()
	p, _ := startSyncPair(t)
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "repl-diskless-sync-delay", "0"))
	late := p.asks("?", -1, "capa", "eof")
	late.full()
	const letters = "abcdefgh"
	for _, letter := range letters {
		require.Equal(t, "+OK", p.do("SET", "b", strings.Repeat(string(letter), 1<<20)))
	}
	poll.Until(t, func() bool { return p.s.repl.primary.DiskBufferPending() > 0 }, "the stream is on disk")
	require.Regexp(t, "repl_disk_buffer_size:[1-9].*repl_disk_buffer_pending:[1-9]", p.do("INFO", "replication"))

	late.ack()
	for _, letter := range letters {
		command := late.next()
		for !strings.HasPrefix(command, "SET") {
			command = late.next()
		}
		require.True(t, command == "SET b "+strings.Repeat(string(letter), 1<<20))
	}
	poll.Until(t, func() bool { return !strings.Contains(p.do("INFO", "replication"), "repl_disk_buffer") }, "the file is freed")
}

func TestReplicaJoinsTheInSyncSetAfterCatchingUpFromDisk(t *testing.T) {
	testrun.Tier2(t)
	if spill.InMemory(t.TempDir()) {
		t.Skip("the temporary directory is not on a disk")
	}
	t.Parallel()
	p, _ := startSyncPair(t)
	for i := range 1000 {
		require.Equal(t, "+OK", p.do("SET", strconv.Itoa(i), "v"))
	}
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "rdb-key-save-delay", "100000"))
	port, err := testserver.FreePorts(1)
	require.NoError(t, err)
	late := &restartable{args: p.args}
	late.start(t, "--port", strconv.Itoa(port), "--dir", t.TempDir(), "--cluster-durability", "sync")
	require.NoError(t, testserver.StartReplication(late, p))
	late.eventually(t, "master_sync_in_progress:1", "INFO", "replication")

	for i, letter := range "abcdefghijkl" {
		require.Equal(t, ":"+strconv.Itoa((i+1)<<20), p.do("APPEND", "log", strings.Repeat(string(letter), 1<<20)))
	}
	poll.Until(t, func() bool { return p.s.repl.primary.DiskBufferPending() > 0 }, "the stream is on disk")
	written := p.s.repl.Stream.Offset()
	resume := stall(t, late)
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "rdb-key-save-delay", "0"))
	poll.Until(t, func() bool { return len(p.s.repl.primary.Followers()) == 2 }, "it acknowledges its snapshot")
	for range 5 { // the in-sync set is revised at each tick of the bus
		time.Sleep(100 * time.Millisecond)
		require.Len(t, p.s.repl.Commits.Rule().Replicas, 1)
	}
	require.Equal(t, "+OK", p.do("SET", "b", "does not wait"))
	require.Contains(t, p.do("INFO", "replication"), "in_sync_replicas:1")

	resume()
	awaitInSync(t, p, "2")
	require.Greater(t, late.s.repl.Stream.Offset(), written)
	require.EqualValues(t, 1, late.s.clusterData().FullSyncs)
	require.Equal(t, "+OK", late.do("READONLY"))
	require.True(t, p.do("GET", "log") == late.do("GET", "log"))
}

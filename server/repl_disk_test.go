package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/spill"
)

// A replica that is served from disk neither delays the writes of a synchronous shard nor misses one.
func TestDiskBufferInASynchronousShard(t *testing.T) {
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
	until(t, "the stream is on disk", func() bool { return p.s.repl.primary.DiskBufferPending() > 0 })
	require.Regexp(t, "repl_disk_buffer_size:[1-9].*repl_disk_buffer_pending:[1-9]", p.do("INFO", "replication"))

	late.ack()
	for _, letter := range letters {
		command := late.next()
		for !strings.HasPrefix(command, "SET") {
			command = late.next()
		}
		require.True(t, command == "SET b "+strings.Repeat(string(letter), 1<<20))
	}
	until(t, "the file is freed", func() bool { return !strings.Contains(p.do("INFO", "replication"), "repl_disk_buffer") })
}

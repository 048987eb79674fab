//go:build oracle

package scenarios

import (
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/storage/spill"
)

// TestSyncThroughDiskBuffer writes more than the default output buffer limit during a full resynchronization. The
// limit is spelled out, as in the stock redis.conf.
func TestSyncThroughDiskBuffer(t *testing.T) {
	if spill.InMemory(t.TempDir()) {
		t.Skip("the temporary directory is not on a disk")
	}
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		if p.primary.Name != ours {
			t.Skip("the primary has no disk buffer")
		}
		primary := p.startPrimary(t, "--client-output-buffer-limit", "replica 256mb 64mb 60", "--rdb-key-save-delay", "100000")
		primary.do("DEBUG", "POPULATE", "10000")
		replica := p.startReplica(t)
		replica.do("REPLICAOF", "127.0.0.1", primary.port())
		replica.await("master_sync_in_progress", "1")
		value := strings.Repeat("x", 1<<20)
		for i := range 260 {
			primary.do("SET", "big", value)
			primary.do("RPUSH", "order", strconv.Itoa(i))
		}
		primary.do("CONFIG", "SET", "rdb-key-save-delay", "0")
		same(primary, replica)
		primary.await("sync_full", "1")
	})
}

//go:build oracle

package chaos

import (
	"strings"
	"testing"
	"time"

	"clusternode/internal/storage/spill"
	"clusternode/internal/testing/testrun"
)

// TestDiskBuffer fails over to a replica that has received acknowledged writes from its primary's disk buffer.
func TestDiskBuffer(t *testing.T) {
	testrun.Tier3(t)
	if spill.InMemory(t.TempDir()) {
		t.Skip("the temporary directory is not on a disk")
	}
	c := Start(t, Plan{Server: server(t), Primaries: 3, Replicas: 1, Timeout: time.Second, Synchronous: true, Plain: true})
	c.playUnderLoad(Scene{"the replica catches up from disk, and the primary crashes", catchUpFromDisk}, 0)
}

func catchUpFromDisk(c *Cluster, s *Shard) {
	primary, replica := s.Primary(), s.Replica()
	key, padding := s.key("padding"), strings.Repeat("x", 1<<20)
	// The keys of DEBUG POPULATE would be missing from the write log.
	primary.Do("EVAL", "for i = 1, 1000 do redis.call('SET', KEYS[1] .. i, i) end", "1", "{"+key+"}")
	primary.Do("CONFIG", "SET", "rdb-key-save-delay", "100000")
	replica.Kill()
	replica.RestartEmpty()
	c.until("disk buffer of "+primary.Name, func() string {
		if replica.info("master_sync_in_progress") != "1" {
			return "the snapshot has not begun"
		}
		if _, err := primary.ask(Patience, "SET", key, padding); err != nil {
			return err.Error()
		}
		if pending := primary.info("repl_disk_buffer_pending"); pending == "" || pending == "0" {
			return "the stream is in memory"
		}
		return ""
	})
	primary.Do("CONFIG", "SET", "rdb-key-save-delay", "0")
	c.AwaitWhole()
	primary.Kill()
	s.AwaitFailover(primary)
	primary.Restart()
}

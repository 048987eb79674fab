package server

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// A node that starts on a full or read-only disk serves reads, refuses writes, and recovers by itself.
func TestStartWithoutRoomOnDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, c := range map[string]struct {
		err          syscall.Errno
		aof, cluster string
	}{
		"AOF, full": {syscall.ENOSPC, "yes", "no"}, "AOF, read-only": {syscall.EROFS, "yes", "no"},
		"cluster, full": {syscall.ENOSPC, "no", "yes"}, "both, read-only": {syscall.EROFS, "yes", "yes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := []string{"--appendonly", c.aof, "--appendfsync", "always", "--cluster-enabled", c.cluster,
				"--bind", "127.0.0.1", "--port", freePort(t), "--cluster-port", freePort(t)}
			n, disk := onDisk(t, args...)
			<-n.s.Loaded()
			client := n.dial()
			if c.cluster == "yes" {
				require.Equal(t, "+OK", client.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
			}
			poll.Equal(t, "+OK", func() string { return client.do("SET", "k", "old") }, "a write")
			if c.cluster == "yes" {
				poll.Contains(t, "cluster_durability:sync", func() string { return client.do("INFO", "replication") })
			}
			require.Equal(t, "+OK", client.do("SAVE"))
			n.s.Close()

			disk.Fail("", c.err, vfs.Always)
			n = n.againOn(t, disk, "without room", args...)
			client = n.dial()
			poll.Equal(t, `$"old"`, func() string { return client.do("GET", "k") }, "a read")
			require.Equal(t, "+PONG", client.do("PING"))
			require.Regexp(t, "^-MISCONF ", client.do("SET", "k", "refused"))
			require.Equal(t, c.aof == "no", client.do("PING") == "+PONG")
			require.Contains(t, client.do("EVAL", "redis.call('SET', KEYS[1], 'refused')", "1", "k"), "MISCONF ")

			disk.Heal()
			poll.Equal(t, ":7", func() string { return client.do("APPEND", "k", "+new") }, "the recovery")
			if c.aof == "no" {
				require.Equal(t, "+OK", client.do("SAVE"))
			}
			n.s.Close()
			client = n.againOn(t, disk, "with room", args...).dial()
			poll.Equal(t, `$"old+new"`, func() string { return client.do("GET", "k") }, "the new value")
		})
	}
}

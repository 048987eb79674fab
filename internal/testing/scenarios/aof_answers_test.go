//go:build oracle

package scenarios

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// talk is what somebody asks a server with an append only file, one command after the other, and the replies.
type talk struct {
	name string
	args []string
	// since72 says that redis-server 7.0 does not know the commands.
	since72 bool
	lines   []string
}

// A line that begins with "await " waits for a field of INFO, one with "show " has it among the replies.
var talks = []talk{
	{name: "rewrite, then everything else", lines: []string{
		"SET a 1", "SET b 2", "CONFIG SET rdb-key-save-delay 3000000", "BGREWRITEAOF", "await aof_rewrite_in_progress:1",
		"BGREWRITEAOF",
		"BGSAVE", "BGSAVE SCHEDULE", "show aof_rewrite_scheduled", "show aof_last_bgrewrite_status",
		"CONFIG SET appendonly no", "await aof_rewrite_in_progress:0", "show aof_enabled", "show aof_rewrite_scheduled",
	}},
	{name: "BGSAVE, then rewrite", lines: []string{
		"SET a 1", "CONFIG SET rdb-key-save-delay 2500000", "BGSAVE", "await rdb_bgsave_in_progress:1", "BGREWRITEAOF",
		"show aof_rewrite_scheduled", "BGREWRITEAOF", "BGSAVE",
		"await aof_rewrites:1", "await aof_rewrite_in_progress:0", "show aof_rewrite_scheduled", "show rdb_last_bgsave_status",
		"show aof_last_bgrewrite_status",
	}},
	{name: "rewrite while it is off", args: []string{"--appendonly", "no"}, lines: []string{
		"show aof_enabled", "BGREWRITEAOF", "await aof_rewrites:1", "await aof_rewrite_in_progress:0",
		"show aof_last_bgrewrite_status", "show aof_enabled",
		"show aof_current_size", "CONFIG SET appendonly yes", "show aof_enabled", "await aof_rewrites:2",
		"await aof_rewrite_in_progress:0", "CONFIG SET appendonly no", "show aof_enabled",
	}},
	{name: "arguments", lines: []string{
		"BGREWRITEAOF now", "CONFIG SET appendonly maybe", "CONFIG SET appendfsync sometimes", "CONFIG SET appendfsync no",
		"CONFIG SET appendfsync always", "CONFIG SET appendfsync everysec",
		"CONFIG SET appendfilename other", "CONFIG SET appenddirname other", "CONFIG SET auto-aof-rewrite-percentage -1",
		"CONFIG SET auto-aof-rewrite-min-size 1gb",
		"CONFIG SET aof-use-rdb-preamble no", "CONFIG SET aof-timestamp-enabled yes", "CONFIG SET aof-load-truncated no",
		"CONFIG SET no-appendfsync-on-rewrite yes", "CONFIG SET aof-rewrite-incremental-fsync no",
	}},
	{name: "in a transaction", lines: []string{
		"MULTI", "SET a 1", "BGREWRITEAOF", "EXEC", "await aof_rewrites:1", "await aof_rewrite_in_progress:0", "MULTI",
		"CONFIG SET appendonly no", "SET b 1", "CONFIG SET appendonly yes", "EXEC",
		"await aof_rewrites:2", "await aof_rewrite_in_progress:0", "show aof_last_bgrewrite_status",
	}},
	{name: "load it again", lines: []string{
		"SET a 1", "SADD s a b c", "MULTI", "INCR a", "INCR a", "EXEC", "DEBUG LOADAOF", "GET a", "SCARD s", "DBSIZE",
		"BGREWRITEAOF", "await aof_rewrites:1", "await aof_rewrite_in_progress:0",
		"INCR a", "DEBUG LOADAOF", "GET a", "SCARD s", "DEBUG RELOAD", "GET a", "DEBUG LOADAOF", "GET a",
	}},
	{name: "WAITAOF", since72: true, lines: []string{
		"WAITAOF", "WAITAOF 1", "WAITAOF 1 0", "WAITAOF 0 0 0", "SET a 1", "WAITAOF 1 0 0", "WAITAOF 2 0 0", "WAITAOF -1 0 0",
		"WAITAOF x 0 0", "WAITAOF 0 -1 0", "WAITAOF 0 x 0", "WAITAOF 0 0 -1",
		"WAITAOF 0 0 x", "WAITAOF 0 1 10", "WAITAOF 1 1 10", "MULTI", "SET a 2", "WAITAOF 1 0 0", "WAITAOF 1 1 0", "EXEC",
		"CONFIG SET appendonly no", "WAITAOF 1 0 0", "WAITAOF 0 0 0", "WAITAOF 0 1 10",
		"REPLICAOF 127.0.0.1 1", "WAITAOF 0 0 0", "WAITAOF 1 0 0",
	}},
}

// TestAOFAnswers asks ours and real servers the same; the replies are equal.
func TestAOFAnswers(t *testing.T) {
	t.Parallel()
	forPairs(t, []string{"clusternode>redis", "clusternode>redis8", "clusternode>valkey"}, func(t *testing.T, p pair) {
		for _, q := range talks {
			if q.since72 && p.has("redis") {
				continue
			}
			t.Run(q.name, func(t *testing.T) {
				t.Parallel()
				first, second := startLogged(t, p.primary, "", q.args...), startLogged(t, p.replica, "", q.args...)
				require.Equal(t, q.play(t, second), q.play(t, first))
			})
		}
	})
}

func (q talk) play(t *testing.T, n *node) string {
	t.Helper()
	c := n.conn()
	var b strings.Builder
	for _, line := range q.lines {
		verb, rest, _ := strings.Cut(line, " ")
		switch verb {
		case "await":
			field, value, _ := strings.Cut(rest, ":")
			n.await(field, value)
		case "show":
			b.WriteString(rest + " is " + n.info(rest) + "\n")
		default:
			v, err := c.Do(strings.Fields(line)...)
			require.NoError(t, err, line)
			b.WriteString(line + "\n  " + v.String() + "\n")
		}
	}
	return b.String()
}

package server

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// A migration of several MiB reaches the target, its replica and its AOF unchanged.
func TestBulkSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startDBCluster(t, 2, 2, 2)
	a, b, replica := nodes[0], nodes[1], nodes[2]
	replica.expect("CLUSTER REPLICATE "+b.id, "+OK")
	poll.Until(t, replica.s.repl.link.Up)
	b.expect("CONFIG SET appendonly yes", "+OK")
	poll.Equal(t, "00", func() string {
		return b.info("persistence", "aof_rewrite_scheduled") + b.info("persistence", "aof_rewrite_in_progress")
	})
	for _, db := range []string{"1", "0"} {
		a.expect("SELECT "+db, "+OK")
		for group := range 30 {
			args := []string{"MSET"}
			for i := range 200 {
				args = append(args, fmt.Sprintf("{%d}%d:%d", max(group, 14), group, i), strings.Repeat(db, i*i%1100))
			}
			require.Equal(t, "+OK", a.c.do(args...))
			a.expect(fmt.Sprint("SET ", args[1], " v EX 10000"), "+OK", fmt.Sprint("RPUSH ", args[1], "list a b"), ":2")
		}
		require.Equal(t, "+OK", a.c.do("SET", "{b}large", strings.Repeat("v", 1<<20+1), "PXAT", fmt.Sprint(int64(math.MaxInt64))))
	}
	want := a.c.do("DEBUG", "DIGEST")
	require.Regexp(t, `^\+[0-9a-f]{40}$`, want)

	poll.Until(t, func() bool { // a busy machine may miss the handover, which leaves everything as it was
		a.c.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "16382", "NODE", b.id)
		return !a.s.table.Load().Mine(3300)
	})
	for _, n := range []dbNode{b, replica} {
		poll.Until(t, func() bool { return n.c.do("DEBUG", "DIGEST") == want })
	}
	require.NotEmpty(t, b.info("commandstats", "cmdstat_mset"))
	b.expect("DEBUG LOADAOF", "+OK", "DEBUG DIGEST", want)
	poll.Until(t, func() bool { return b.c.do("PEXPIRETIME", "{b}large") == fmt.Sprint(":", int64(math.MaxInt64)) })
}

// The source may have extended the TTL since its snapshot, so the target keeps a string that arrives expired.
func TestImportKeepsExpiredString(t *testing.T) {
	t.Parallel()
	nodes := startDBCluster(t, 1, 1)
	nodes[1].expect("CLUSTER SYNCSLOTS ESTABLISH "+nodes[0].id+" job 3300 3300", "+OK", "SET {b} v PXAT 1", "+OK", "PERSIST {b}", ":1")
}

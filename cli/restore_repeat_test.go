package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestRestoreComparesRevivedKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	testRestoreComparesRevivedKeys(t, ourBinary(t))
}

// A restart brings back deleted keys. Only those that equal the backup count as restored.
func testRestoreComparesRevivedKeys(t *testing.T, bin testserver.Binary) {
	n, dir := startWithDebug(t, bin, ""), t.TempDir()
	for _, prefix := range []string{"same:", "other:"} {
		mustDo(t, n, "EVAL", `local p = ARGV[1]
			for i = 1, 600 do
				redis.call('HSET', p..'hash', i, i) redis.call('SADD', p..'set', 'm'..i) redis.call('ZADD', p..'zset', i, i)
				redis.call('RPUSH', p..'list', i) redis.call('XADD', p..'stream', i, 'f', i) redis.call('APPEND', p..'string', 'x')
			end
			redis.call('XGROUP', 'CREATE', p..'stream', 'g', 0) redis.call('SET', p..'ttl', 1, 'EX', 9999)`, "0", prefix)
	}
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "HSET other:hash 1 2; SREM other:set m1; ZADD other:zset 0 1; RPOPLPUSH other:list other:list; "+
		"XGROUP DESTROY other:stream g; APPEND other:string x; EXPIRE other:ttl 999")
	(&syncSide{t: t}).awaitInfo(n, "rdb_bgsave_in_progress", "0")
	doAll(t, n, "SAVE")
	for option, status := range map[string]int{"--yes": exitProblems, "--missing-only": 0} {
		doAll(t, n, "FLUSHDB")
		f := aroundWrites(n, "RESTORE", func() {}, func() {
			n.Crash()
			require.NoError(t, n.Restart())
		})
		got := runFaulty(t, f, Streams{}, "restore", n.Addr, "--from", dir, "--json", option)
		r := decoded[backup.RestoreResult](t, got.out)
		require.Equal(t, []int{status, 7, 7}, []int{got.status, r.Keys, r.Existing}, got)
	}
}

func TestRestoreRepeatsWithoutPexpiretime(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), "--appendonly yes --rename-command PEXPIRETIME hidden"), t.TempDir()
	doAll(t, n, "DEBUG POPULATE 50")
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "FLUSHDB")
	got := runFaulty(t, aroundWrites(n, "RESTORE", func() {}, func() {
		n.Crash()
		require.NoError(t, n.Restart())
	}), Streams{}, "restore", n.Addr, "--from", dir)
	require.Zero(t, got.status, got)
	require.Contains(t, got.out, "50 restored")
}

func TestRestoreWarnsOfAReplicaThatDropsOut(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	doAll(t, primary, "SET k v")
	succeed(t, "backup", primary.Addr, "--to", dir)
	replica := startWithDebug(t, ourBinary(t), fmt.Sprint("--replicaof 127.0.0.1 ", primary.Port))
	require.Equal(t, "1", doAll(t, primary, "DEL k; WAIT 1 60000").Str)
	got := runFaulty(t, aroundWrites(primary, "RESTORE", func() {
		replica.Crash()
		(&syncSide{t: t}).awaitInfo(primary, "connected_slaves", "0")
	}, func() {}), Streams{}, "restore", primary.Addr, "--from", dir)
	require.Zero(t, got.status, got)
	require.Contains(t, got.out, "has lost its link")
}

// The restore's second pass writes nothing to the shard whose replica lags.
func TestRestoreAwaitsReplicasOfEarlierPass(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p := &patient{votingNodes: &votingNodes{t: t}}
	p.form(3, 1, patientBus+asynchronous)
	dir := t.TempDir()
	p.must("backup $0 --to " + dir)
	p.must("call $0 --only-primaries FLUSHALL")
	require.Equal(t, "1", p.do(0, "SET b 1; DEL b; WAIT 1 60000"))
	p.do(3, "CLIENT PAUSE 60000 WRITE")
	var once sync.Once
	var polls atomic.Int32
	const patience = 25 // more INFO commands than a restore sends unless it waits
	got := runFaulty(t, func(c *faultyConn, batch [][]string) [][]string {
		if c.RemoteAddr().String() == p.nodes[1].Addr && isRestoreWrite(batch[0]) {
			once.Do(func() {
				p.nodes[1].Crash()
				require.NoError(t, p.nodes[1].Restart())
			})
		}
		if c.RemoteAddr().String() == p.nodes[0].Addr && slices.Equal(batch[0], []string{"INFO"}) && polls.Add(1) == patience {
			p.do(3, "CLIENT UNPAUSE")
		}
		return batch
	}, Streams{}, p.words("restore $0 --from "+dir)...)
	require.Zero(t, got.status, got)
	require.Equal(t, p.do(0, "DBSIZE"), p.do(3, "DBSIZE"))
}

func TestRestoreRefusesKeyInSeveralFiles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	for i, commands := range []string{"MSET a 1 both 1", "SET both 2; SELECT 1; SET a 2"} {
		doAll(t, n, commands+"; SAVE")
		require.NoError(t, os.Rename(filepath.Join(n.Dir, "dump.rdb"), filepath.Join(dir, fmt.Sprint(i, ".rdb"))))
		doAll(t, n, "FLUSHALL")
	}
	for _, option := range []string{"--dry-run", "--yes"} {
		got := run(t, "restore", n.Addr, "--from", dir, option)
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, `key "both" is in both`)
		require.Equal(t, "0", doAll(t, n, "DBSIZE").Str)
	}
	succeed(t, "restore", n.Addr, "--from", dir, "--yes", "--match", "a")
	succeed(t, "restore", n.Addr, "--from", dir, "--yes", "--resume")
	require.Equal(t, "1", values(t, n, "both"))
	succeed(t, "restore", n.Addr, "--from", dir, "--yes", "--replace")
	require.Equal(t, "2", values(t, n, "both"))
}

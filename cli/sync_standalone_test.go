package cli

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// on runs commands that are separated by semicolons on one connection.
func (d *syncSide) on(s *testserver.Server, commands string) {
	d.t.Helper()
	c, err := client.Dial(d.t.Context(), s.Addr, client.Credentials{})
	require.NoError(d.t, err)
	defer c.Close()
	for command := range strings.SplitSeq(commands, ";") {
		_, err := c.DoWithin(poll.Limit, strings.Fields(command)...)
		require.NoError(d.t, err, command)
	}
}

func (d *syncSide) awaitInfo(s *testserver.Server, field, want string) {
	d.t.Helper()
	poll.Until(d.t, func() bool {
		v, err := s.Do("INFO")
		return err == nil && client.InfoField(v.Str, field) == want
	}, "%s:%s", field, want)
}

// addReplica gives a standalone server a replica.
func (d *syncSide) addReplica() *testserver.Server {
	replica := startSyncSide(d.t, 0, 0, "--replicaof", "127.0.0.1", strconv.Itoa(d.servers[0].Port)).servers[0]
	d.awaitInfo(replica, "master_link_status", "up")
	return replica
}

// cutOff makes a replica fall behind.
func (d *syncSide) cutOff(replica *testserver.Server) {
	d.on(replica, "CONFIG SET masterauth wrong; CLIENT KILL TYPE master")
	d.awaitInfo(replica, "master_link_status", "down")
}

func requireSameData(t *testing.T, source, target *syncSide) {
	t.Helper()
	got := run(t, "compare", source.addr(), target.addr())
	require.Zero(t, got.status, got)
}

func TestSyncStandaloneFailovers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	first, second, targetReplica := source.servers[0], source.addReplica(), target.addReplica()
	source.on(first, "INCR n; RPUSH list 1")
	r := startSync(t, target, source, "--cutover")
	r.sayYes()
	r.await("synced", "")

	// A coordinated failover loses nothing, so the stream continues.
	source.on(first, "INCR n; FAILOVER")
	source.awaitInfo(first, "master_link_status", "up")
	source.servers[0] = second
	source.on(second, "INCR n; RPUSH list 2")
	awaitSameContents(t, source, target)
	require.Equal(t, 1, r.await("notice", "continuing at offset").Shards[0].Copies)

	// The target's replica takes over without the latest writes.
	target.cutOff(targetReplica)
	source.on(second, "INCR n; RPUSH list 3")
	awaitSameContents(t, source, target)
	target.servers[0].Crash()
	target.on(targetReplica, "REPLICAOF NO ONE")
	target.servers[0] = targetReplica
	awaitSameContents(t, source, target)

	// The source's replica is promoted without the latest writes, and the old primary is demoted later, as by Sentinel.
	source.cutOff(first)
	source.on(second, "INCR n; SET lost 1")
	awaitSameContents(t, source, target)
	source.on(first, "REPLICAOF NO ONE; RPUSH list 4")
	r.sayYes()
	r.await("notice", "is still a primary")
	source.on(second, "REPLICAOF 127.0.0.1 "+strconv.Itoa(first.Port))
	source.servers[0] = first

	r.await("cutover", "")
	require.Zero(t, r.wait())
	requireSameData(t, source, target)
	require.Equal(t, "0", target.do(targetReplica, "EXISTS", "lost").Str)
}

func TestSyncPausesStandaloneReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	replica := source.addReplica()
	source.on(source.servers[0], "CONFIG SET min-replicas-max-lag 0") // It cannot refuse writes, so the pause stays.
	r := startSync(t, target, source, "--cutover", "--yes", "--pause", "600000")
	r.await("cutover", "")
	source.on(replica, "REPLICAOF NO ONE")
	c, err := replica.Dial()
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.SendRaw(testserver.AppendCommand(nil, "SET", "k", "v")))
	source.awaitInfo(replica, "blocked_clients", "1")
}

func TestSyncDatabases(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, cluster := startSyncSide(t, 0, 0), startSyncSide(t, 3, 0, "--cluster-databases", "4")
	from := source.servers[0]
	source.on(from, "MSET a 0 b 0; SELECT 1; MSET a 1 b 1; SELECT 3; RPUSH a 3; SELECT 4; SET a 4")
	got := run(t, "sync", cluster.addr(), "--from", source.addr(), "--yes")
	require.Contains(t, got.err, "keys in database 4, which the target lacks")
	source.on(from, "SELECT 4; FLUSHDB")

	// The cluster is the source of a second sync, whose target has shifted TTLs.
	last := startSyncSide(t, 0, 0, "--rename-command", "CONFIG", "")
	last.on(last.servers[0], "SELECT 7; SET old 1")
	r := startSync(t, cluster, source, "--cutover")
	r.sayYes()
	r.await("synced", "")
	onward := startSync(t, last, cluster, "--cutover", "--replace")
	onward.sayYes()
	onward.await("synced", "")
	source.on(from, `SELECT 1; FLUSHDB; SET c 1 EX 9000; MOVE c 2; SELECT 2; COPY c {c}2 DB 3; HSETEX h EX 9000 FIELDS 1 f v;
		MULTI; INCR n; SELECT 0; INCR n; DEL a; SELECT 3; RPUSH a 4; EXEC`)
	for _, r := range []*runningSync{r, onward} {
		r.sayYes()
		r.await("cutover", "")
		require.Zero(t, r.wait())
	}
	requireSameData(t, source, cluster)
	requireSameData(t, source, last)

	source.reopen()
	r = startSync(t, last, source, "--cutover", "--replace")
	r.sayYes()
	r.await("synced", "")
	source.on(from, "SWAPDB 2 9; SELECT 9; INCR n; SELECT 2; INCR n")
	r.sayYes()
	r.await("cutover", "")
	requireSameData(t, source, last)

	source.reopen()
	source.on(from, "FLUSHALL")
	cluster.reopen()
	r = startSync(t, cluster, source, "--replace", "--yes")
	r.await("synced", "")
	source.on(from, "SELECT 4; SET a 4")
	r.await("error", "raise cluster-databases")
}

// A command that finds expired fields and then does nothing must not reach the target.
func TestSyncCommandsThatOnlyExpireFields(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0, "--enable-debug-command", "yes"), startSyncSide(t, 0, 0)
	from := source.servers[0]
	source.on(from, "DEBUG SET-ACTIVE-EXPIRE 0; HSET h keep 1")
	r := startSync(t, target, source, "--cutover")
	r.sayYes()
	r.await("synced", "")
	for _, command := range []string{"HPEXPIRE h 9000 XX FIELDS 1 keep", "HSETEX h FXX PX 9000 FIELDS 1 f 2", "HSETEX h FNX FIELDS 1 keep 2", "HGETEX h FIELDS 1 keep"} {
		source.on(from, "HSETEX h PX 1 FIELDS 1 f 1")
		poll.Equal(t, "0", func() string { return source.do(from, "HEXISTS", "h", "f").Str })
		source.on(from, command)
	}
	r.sayYes()
	r.await("cutover", "")
	requireSameData(t, source, target)
}

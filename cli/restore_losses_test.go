package cli

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func startWithDebug(t *testing.T, bin testserver.Binary, directives string) *testserver.Server {
	return testserver.Start(t, bin, testserver.Options{Args: strings.Fields("--enable-debug-command yes --repl-diskless-sync-delay 0 " + directives)})
}

// leaveRoom sets maxmemory to what a server uses plus some bytes.
func leaveRoom(t *testing.T, n *testserver.Server, bytes int64, policy string) {
	used := client.InfoNumber(doAll(t, n, "INFO memory").Str, "used_memory")
	doAll(t, n, fmt.Sprint("CONFIG SET maxmemory-policy ", policy, " maxmemory ", used+bytes))
}

// resume runs the command that a failed restore has printed.
func resume(t *testing.T, failed ran) {
	t.Helper()
	require.Equal(t, exitProblems, failed.status, failed)
	require.Len(t, recommended(failed.err), 1, failed)
	succeed(t, strings.Fields(strings.ReplaceAll(recommended(failed.err)[0], "'", ""))...)
}

func isRestoreWrite(command []string) bool {
	return command[0] == "UNLINK" || command[0] == "RESTORE" && !strings.HasPrefix(command[1], client.ProbeKey)
}

// aroundWrites calls before ahead of the first write to a server, and after once that server has answered the command last.
func aroundWrites(n *testserver.Server, last string, before, after func()) fault {
	var mu sync.Mutex
	before, after = sync.OnceFunc(before), sync.OnceFunc(after)
	answered := false
	return func(c *faultyConn, batch [][]string) [][]string {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case c.RemoteAddr().String() != n.Addr:
		case answered:
			after()
		case isRestoreWrite(batch[0]):
			before()
			answered = batch[0][0] == last
		}
		return batch
	}
}

func cutReplication(t *testing.T, primary, replica *testserver.Server) {
	doAll(t, replica, "CONFIG SET masteruser nobody masterauth wrong")
	doAll(t, primary, "CLIENT KILL TYPE replica")
}

func TestRestoreIntoFullTarget(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	testRestoreIntoFullTarget(t, ourBinary(t))
}

func testRestoreIntoFullTarget(t *testing.T, bin testserver.Binary) {
	n, dir := startWithDebug(t, bin, ""), t.TempDir()
	saved := doAll(t, n, "DEBUG POPULATE 1000 session 10000; DEBUG DIGEST").Str
	succeed(t, "backup", n.Addr, "--to", dir)
	restore := func(options string) ran {
		return run(t, strings.Fields("restore --yes --json "+n.Addr+" --from "+dir+" "+options)...)
	}
	for policy, room := range map[string]int64{"allkeys-random": 2 << 20, "noeviction": -1 << 20} {
		doAll(t, n, "CONFIG SET maxmemory 0; FLUSHALL; DEBUG POPULATE 2000 junk 10000")
		leaveRoom(t, n, room, policy)
		require.Contains(t, restore("--dry-run").err, "does not fit", policy)
		for _, options := range []string{"--dry-run", ""} {
			got := restore("--replace --delete-extra " + options)
			require.Zero(t, got.status, got)
			require.Equal(t, 2000, decoded[backup.RestoreResult](t, got.out).Deleted)
		}
		require.Equal(t, saved, doAll(t, n, "DEBUG DIGEST").Str, policy)

		doAll(t, n, "FLUSHALL")
		leaveRoom(t, n, 5<<20, policy)
		got := restore("")
		r := decoded[backup.RestoreResult](t, got.out)
		require.Equal(t, 1000, r.Keys+r.Absent+r.Remaining)
		require.Equal(t, policy != "noeviction", r.Absent > 0, got)
		doAll(t, n, "CONFIG SET maxmemory 0")
		resume(t, got)
		require.Equal(t, saved, doAll(t, n, "DEBUG DIGEST").Str, policy)
	}
}

func TestRestoreMayEvictOtherKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	doAll(t, n, "DEBUG SET-ACTIVE-EXPIRE 0; DEBUG POPULATE 300 kept 10000; HSET h f v; HPEXPIRE h 1 FIELDS 1 f")
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "FLUSHALL; SETRANGE cached 20000000 x; EXPIRE cached 9999")
	leaveRoom(t, n, 1<<20, "volatile-lru")
	got := run(t, "restore", n.Addr, "--yes", "--from", dir)
	require.Zero(t, got.status, got)
	require.Contains(t, got.out, "301 keys selected: 300 restored, 1 expired, 0 skipped.")
	require.Contains(t, got.out, "All restored keys exist, but the target has evicted 1 key.")
	for _, option := range []string{"--quiet", "--dry-run"} {
		nothing := run(t, "restore", n.Addr, "--yes", option, "--from", dir, "--match", "typo*")
		require.Equal(t, exitProblems, nothing.status)
		require.Contains(t, nothing.err, "includes no key")
	}
}

func TestRestoreAfterStandaloneFailover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	testRestoreAfterStandaloneFailover(t, ourBinary(t))
}

func testRestoreAfterStandaloneFailover(t *testing.T, bin testserver.Binary) {
	for _, event := range []string{"crash", "demotion", "restart"} {
		t.Run(event, func(t *testing.T) {
			primary, dir := startWithDebug(t, bin, ""), t.TempDir()
			replica := startWithDebug(t, bin, fmt.Sprint("--replicaof 127.0.0.1 ", primary.Port))
			mustDo(t, primary, "FUNCTION", "LOAD", libraryNamed("saved"))
			saved := doAll(t, primary, "MSET a old b old; DEBUG DIGEST").Str
			succeed(t, "backup", primary.Addr, "--to", dir)
			require.Equal(t, "1", doAll(t, primary, "FUNCTION FLUSH; MSET a new extra new; DEL b; WAIT 1 60000").Str)
			(&syncSide{t: t}).awaitInfo(primary, "rdb_bgsave_in_progress", "0")
			doAll(t, primary, "SAVE")
			survivor := replica
			f := aroundWrites(primary, "UNLINK", func() { cutReplication(t, primary, replica) }, func() {
				switch event {
				case "crash":
					primary.Crash()
					doAll(t, replica, "REPLICAOF NO ONE")
				case "demotion":
					doAll(t, replica, "REPLICAOF NO ONE")
					doAll(t, primary, fmt.Sprint("REPLICAOF 127.0.0.1 ", replica.Port))
				case "restart":
					primary.Crash()
					require.NoError(t, primary.Restart())
					survivor = primary
				}
			})
			got := runFaulty(t, f, Streams{}, "restore", primary.Addr, "--from", dir, "--replace", "--delete-extra")
			require.Zero(t, got.status, got)
			require.Contains(t, got.out, "2 keys selected: 2 restored")
			require.Equal(t, saved, doAll(t, survivor, "DEBUG DIGEST").Str)
			require.Len(t, doAll(t, survivor, "FUNCTION LIST").Elems, 1)
		})
	}
}

// onText is an output that calls do when it gets a text.
type onText struct {
	text string
	do   func()
}

func (o onText) Write(p []byte) (int, error) {
	if strings.Contains(string(p), o.text) {
		o.do()
	}
	return len(p), nil
}

// After SENTINEL FAILOVER, the old primary accepts writes for some seconds.
func TestRestoreWaitsWhileThereAreTwoPrimaries(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	replica := startWithDebug(t, ourBinary(t), fmt.Sprint("--replicaof 127.0.0.1 ", primary.Port))
	doAll(t, primary, "SET a old")
	succeed(t, "backup", primary.Addr, "--to", dir)
	require.Equal(t, "1", doAll(t, primary, "SET a new; WAIT 1 60000").Str)
	promote := slowAnswer(func() {
		doAll(t, replica, "REPLICAOF NO ONE")
		doAll(t, primary, "CLIENT KILL TYPE replica")
	})
	demote := onText{"Waiting up to", func() { doAll(t, primary, fmt.Sprint("REPLICAOF 127.0.0.1 ", replica.Port)) }}
	got := runFaulty(t, nil, Streams{In: promote, Out: demote}, "restore", primary.Addr, "--from", dir, "--replace")
	require.Zero(t, got.status, got)
	require.Equal(t, "old", values(t, replica, "a"))
}

func TestInterruptedRestoreResumes(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), "--rdbcompression no"), t.TempDir()
	saved := doAll(t, n, "DEBUG POPULATE 2000 key 1000; DEBUG DIGEST").Str
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "FLUSHALL")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	f := aroundWrites(n, "RESTORE", interrupt, func() {})
	ctx = context.WithValue(ctx, client.WrapSocketKey{}, func(nc net.Conn) net.Conn { return &faultyConn{TCPConn: nc.(*net.TCPConn), fault: f} })
	var out strings.Builder
	status := Run(ctx, []string{"restore", n.Addr, "--yes", "--from", dir}, Streams{Out: &out, Err: &out, Getenv: stateIn(t.TempDir())})
	require.Regexp(t, "2000 keys selected: "+doAll(t, n, "DBSIZE").Str+" restored, .* remaining", out.String())
	resume(t, ran{status: status, err: out.String()})
	require.Equal(t, saved, doAll(t, n, "DEBUG DIGEST").Str)
}

func TestRestoreThatCannotStartDeletesNothing(t *testing.T) {
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), "--maxmemory 1gb"), t.TempDir()
	doAll(t, n, "SET a saved-value")
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "SET extra 1; ACL SETUSER limited on >pw ~* +@all -restore")
	restore := []string{"restore", n.Addr, "--yes", "--from", dir, "--replace", "--delete-extra"}
	require.Contains(t, run(t, append(restore, "--user", "limited", "-a", "pw")...).err, "NOPERM")
	for name, content := range readTree(t, dir) {
		if filepath.Ext(name) == ".rdb" {
			require.NoError(t, os.WriteFile(name, []byte(strings.Replace(content, "saved-value", "other-value", 1)), 0o600))
		}
	}
	require.Contains(t, run(t, restore...).err, "nothing was changed")
	require.Equal(t, "1", values(t, n, "extra"))
}

func TestRestoreAfterClusterFailover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, c := range []struct {
		options    string
		replicated bool
	}{{"", true}, {"", false}, {"--missing-only", true}, {"--replace --delete-extra", false}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			p := &patient{votingNodes: &votingNodes{t: t}}
			p.form(3, 1, patientBus)
			primary, replica, dir := p.nodes[0], p.nodes[3], t.TempDir()
			p.must("backup $0 --to " + dir)
			p.must("call $0 --only-primaries FLUSHALL")
			catchUp := func() { require.Equal(t, "1", p.do(0, "SET b 1; DEL b; WAIT 1 60000")) }
			catchUp()
			f := aroundWrites(primary, "RESTORE", func() {
				if !c.replicated {
					cutReplication(t, primary, replica)
				}
			}, func() {
				if c.replicated {
					catchUp()
				}
				p.do(1, "SET 1 later")
				primary.Crash()
				p.do(3, "CLUSTER FAILOVER TAKEOVER")
			})
			got := runFaulty(t, f, Streams{}, p.words("restore $0 --json --from "+dir+" "+c.options)...)
			require.Zero(t, got.status, got)
			r := decoded[backup.RestoreResult](t, got.out)
			require.Equal(t, []int{patientKeys, patientKeys, 2}, []int{r.Selected, r.Keys, r.Passes})
			require.Equal(t, "later", p.do(1, "GETSET 1 v"), "other shards are not restored again")
			p.entry = 1
			p.requireKeys()
		})
	}
}

func TestResumedRestoreKeepsItsPoint(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	low, high := newBranch(t, r.archive, "0-4999 6000"), newBranch(t, r.archive, "5000-5999 6001-16383")
	low.base("b=0")
	high.base("a=0")
	low.segment("INCR b")
	high.segment("INCR a", "INCR a")
	doAll(t, r.Server, "CONFIG SET maxmemory 1")
	restore := []string{"restore", r.Addr, "--yes", "--from", "file://" + r.archive}
	latest := run(t, restore...)

	low.segment(strings.Split(strings.Repeat("SET b 7,", 99)+"SET b 8", ",")...)
	high.segment(strings.Split(strings.Repeat("SET a 7,", 99)+"SET a 8", ",")...)
	age := "-" + time.Since(time.UnixMilli(archiveEpoch+5000)).String()
	relative := run(t, append(restore, "--at", age, "--replace")...)
	require.NotContains(t, relative.err, age)
	other := newBranch(t, r.archive, "0-16383")
	other.Lineage = strings.ReplaceAll(other.Lineage, "a", "b")
	other.base("a=other")
	other.segment("PING")

	doAll(t, r.Server, "CONFIG SET maxmemory 0")
	resume(t, latest)
	require.Equal(t, "2,1,", r.abc())
	resume(t, relative)
	require.Equal(t, "7,7,", r.abc())

	at := archiveTime(1000)
	require.Contains(t, r.restore(exitProblems, "--lineage "+low.Lineage+" --at 0-99@"+at).err, "no time for slots 100-16383")
	for _, options := range []string{"--at x@$", "--at 1@x", "--at 0-5@$ --at 5@$", "--at $ --at 5@$", "--at 5@$ --at latest"} {
		r.restore(exitUsage, strings.ReplaceAll(options, "$", at))
	}
}

func TestRestoredSettingsEvictNothing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g, dir := (&votingNodes{t: t}).startSteady(3, busSecret...), t.TempDir()
	g.must("create --replicas 2 $0 $1 $2")
	n := awaitWrite(t, g.nodes...)
	doAll(t, n, "FLUSHALL")
	w := newBranch(t, dir, "0-16383")
	w.share("maxmemory=1000000", "maxmemory-policy=allkeys-lru")
	w.base()
	w.segment("SETRANGE a 1999999 x")
	restore := "restore $0 --yes --from file://" + dir
	require.Contains(t, run(t, g.words(restore+" --dry-run")...).err, "does not fit")
	resume(t, run(t, g.words(restore)...))
	require.Equal(t, "2000000", doAll(t, n, "SET b 1; STRLEN a").Str)
}

func TestImportNoticesEvictions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, source, "DEBUG POPULATE 5000 key 2000")
	leaveRoom(t, target, 3<<20, "allkeys-lru")
	for _, options := range []string{"--copy", "--replace"} {
		got := run(t, "import", target.Addr, "--from", source.Addr, "--yes", options)
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "the target has evicted")
		require.Equal(t, "5000", doAll(t, source, "DBSIZE").Str)
	}
}

// A node accepts the last value, and then evicts in the background. LRU reaches that value after all older keys.
func TestLookupAwaitsEvictions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	target := testserver.StartCluster(t, ourBinary(t), 1, "--enable-debug-command", "yes", "--maxmemory-eviction-tenacity", "0")[0]
	doAll(t, source, "SETRANGE large 20000000 x")
	succeed(t, "backup", source.Addr, "--to", dir)
	for subcommand, from := range map[string]string{"restore": dir, "import": source.Addr} {
		doAll(t, target, "CONFIG SET maxmemory 0; FLUSHALL; DEBUG POPULATE 100000 old")
		leaveRoom(t, target, 1<<20, "allkeys-lru")
		got := run(t, subcommand, target.Addr, "--from", from, "--yes")
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "lacks 1 ")
	}
}

func TestResumeCommandNamesALiveNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	doAll(t, source, "MSET a 1 b 1")
	succeed(t, "backup", source.Addr, "--to", dir)
	g := (&votingNodes{t: t}).startSteady(3)
	g.must("create $0 $1 $2")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	f := aroundWrites(g.nodes[0], "RESTORE", g.nodes[0].Crash, func() {})
	ctx = context.WithValue(ctx, client.WrapSocketKey{}, func(nc net.Conn) net.Conn { return &faultyConn{TCPConn: nc.(*net.TCPConn), fault: f} })
	var failure strings.Builder
	Run(ctx, g.words("restore $0 --yes --from "+dir), Streams{Out: onText{"Waiting up to", interrupt}, Err: &failure, Getenv: stateIn(t.TempDir())})
	require.Len(t, recommended(failure.String()), 1, failure.String())
	require.NotContains(t, recommended(failure.String())[0], g.nodes[0].Addr)
}

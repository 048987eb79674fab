package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func requireRefusal(t *testing.T, s *testserver.Server) {
	t.Helper()
	_, err := s.Do("SET", "late", "1")
	require.ErrorContains(t, err, "NOREPLICAS")
}

func TestSourceRefusesWritesAfterTheCutover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	from, replica := source.servers[0], source.addReplica()
	source.on(from, "SET a 1")
	source.on(replica, "CONFIG SET min-replicas-to-write 2")
	minimum := func() string { return doAll(t, replica, "CONFIG GET min-replicas-to-write").Elems[1].Str }
	forth := []string{"sync", target.addr(), "--from", source.addr(), "--cutover", "--yes", "--replace"}
	got := run(t, forth...)
	require.Zero(t, got.status, got)
	requireRefusal(t, from)
	require.Equal(t, "1000002", minimum())
	require.Contains(t, run(t, forth...).err, "the target's keys may be newer")

	require.Len(t, recommended(got.out), 1, got)
	succeed(t, strings.Fields(recommended(got.out)[0])...)
	source.on(from, "SET a 2")
	require.Equal(t, "2", minimum())

	succeed(t, forth...)
	target.on(target.servers[0], "SET a 3")
	back := []string{"sync", source.addr(), "--from", target.addr(), "--cutover", "--replace"}
	require.Contains(t, runWith(t, "no\n", nil, back...).err, "nothing was changed")
	requireRefusal(t, from)
	succeed(t, append(back, "--yes")...)
	require.Equal(t, "4", doAll(t, from, "INCR a").Str)
	requireRefusal(t, target.servers[0])
}

func TestSyncWatchesOnlyTheDatabasesThatHaveMoved(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	cutOver := func(writes string) *runningSync {
		source.on(source.servers[0], "SET a 1; DEL visitors; PFADD visitors x")
		r := startSync(t, target, source, "--cutover", "--yes", "--replace", "--pause", "10m", "--map-db", "0=1")
		require.Empty(t, r.await("cutover", "").Allow)
		source.on(source.servers[0], "CLIENT UNPAUSE; "+writes)
		r.interrupt()
		return r
	}
	r := cutOver("PFCOUNT visitors; SELECT 2; SET other 1; DEL other")
	r.await("stopped", "no write")
	require.Zero(t, r.wait())
	r = cutOver("SELECT 2; SET brief 1 PX 1; BLPOP none 0.01; GET brief; SELECT 0; DEL a")
	r.await("stopped", "cannot tell whether they have expired")
	require.Zero(t, r.wait())
	for _, write := range []string{"INCR a", "DEL a", "SELECT 2; SET b 1; MOVE b 0"} {
		r = cutOver(write)
		r.await("error", "has written to the source")
		require.Equal(t, exitProblems, r.wait())
	}
}

func TestSyncFailsIfAClientWritesToTheTarget(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, c := range map[string]struct{ rules, options, writes, fails string }{
		"watch":      {writes: "SET a other", fails: "SET by client"},
		"scan":       {options: "--method scan", writes: "EVAL return(redis.call('del','a')) 0", fails: "DEL by client"},
		"statistics": {rules: "-client|import-watch", writes: "SET a other", fails: "it has run SET"},
		"copied":     {options: "--map-db 0=1", writes: "SET b 1; MOVE b 1", fails: "MOVE by client"},
		"other database": {options: "--map-db 0=1 --watch-source 0",
			writes: "SET a other; FLUSHDB; SELECT 1; GET a; DEL none"},
		"only reads": {rules: "-client|import-watch", writes: "GET a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
			source.on(source.servers[0], "SET a 1")
			target.restrict(c.rules)
			r := startSync(t, target, source, strings.Fields("--cutover --replace --user mover -a secret "+c.options)...)
			r.sayYes()
			r.await("synced", "")
			target.on(target.servers[0], c.writes)
			go r.input.Write([]byte("yes\n")) // Sync may have ended.
			if c.fails == "" {
				r.await("cutover", "")
				require.Zero(t, r.wait())
				return
			}
			r.await("error", c.fails)
			require.Equal(t, exitProblems, r.wait())
			source.on(source.servers[0], "SET a 2")
		})
	}
}

func TestImportWatchSeesDeletionsWithoutKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for deletion, n := range map[string]*testserver.Server{
		"CLUSTER FLUSHSLOT 3300":                       testserver.StartCluster(t, ourBinary(t), 1)[0],
		"FT.CREATE i SCHEMA a TEXT; FT.DROPINDEX i DD": testserver.Start(t, ourBinary(t), testserver.Options{}),
	} {
		require.Empty(t, doAll(t, n, "HSET b a x; CLIENT IMPORT-WATCH id ON").Str)
		doAll(t, n, deletion)
		require.Contains(t, doAll(t, n, "CLIENT IMPORT-WATCH id ON").Str, "a deletion of keys by client", deletion)
	}
}

func TestCheckExplainsTheRefusal(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := testserver.StartCluster(t, ourBinary(t), 1)[0]
	succeed(t, "sync", startSyncSide(t, 0, 0).addr(), "--from", n.Addr, "--cutover", "--yes", "--method", "scan")
	for _, advice := range []string{run(t, "check", n.Addr).out, doAll(t, n, "INFO health").Str} {
		advice = strings.Join(strings.Fields(advice), " ")
		require.Contains(t, advice, "sync has cut it over")
		require.Contains(t, advice, "allow-writes")
		require.NotRegexp(t, "CONFIG SET min-replicas|would lose", advice)
	}
}

// filedSource is a standalone source with a configuration file.
type filedSource struct {
	t            *testing.T
	node         *testserver.Server
	file, target string
	env          []string
}

func startFiledSource(t *testing.T, bin testserver.Binary) *filedSource {
	s := &filedSource{t: t, file: filepath.Join(t.TempDir(), "node.conf"), target: startSyncSide(t, 0, 0).addr()}
	s.env = []string{"XDG_STATE_HOME=" + t.TempDir()}
	require.NoError(t, os.WriteFile(s.file, []byte("repl-diskless-sync-delay 0\n"), 0o600))
	s.node = testserver.Start(t, bin, testserver.Options{Verb: s.file})
	return s
}

func (s *filedSource) tool(env []string, args ...string) string {
	got := runWith(s.t, "", env, args...)
	require.Zero(s.t, got.status, got)
	return strings.Join(strings.Fields(got.out+got.err), " ")
}

func (s *filedSource) cutOver() {
	s.tool(s.env, "sync", s.target, "--from", s.node.Addr, "--cutover", "--yes")
	requireRefusal(s.t, s.node)
}

func (s *filedSource) allowWrites(env []string) string {
	return s.tool(env, "allow-writes", s.node.Addr)
}

func (s *filedSource) restart() {
	s.node.Crash()
	require.NoError(s.t, s.node.Restart())
}

func (s *filedSource) text() string {
	text, err := os.ReadFile(s.file)
	require.NoError(s.t, err)
	return string(text)
}

// requireExactRewrites checks that the file is rewritten if, and only if, it has the refusal.
func (s *filedSource) requireExactRewrites() {
	t := s.t
	doAll(t, s.node, "CONFIG REWRITE")
	edited := s.text() + "maxclients 777\n"
	require.NoError(t, os.WriteFile(s.file, []byte(edited), 0o600))
	s.cutOver()
	require.NotContains(t, s.allowWrites(s.env), "Check the configuration file")
	require.Equal(t, edited, s.text())

	s.cutOver()
	doAll(t, s.node, "CONFIG REWRITE")
	s.allowWrites(s.env)
	require.NotContains(t, s.text(), "min-replicas-to-write 1000000")

	s.cutOver()
	doAll(t, s.node, "CONFIG REWRITE")
	s.restart()
	requireRefusal(t, s.node)
	doAll(t, s.node, "CONFIG SET hz 11") // The statistics no longer show where the refusal came from.
	s.tool(s.env, "sync", s.node.Addr, "--from", s.target, "--cutover", "--yes")
	s.restart()
	doAll(t, s.node, "DEL a")
	s.tool(s.env, "allow-writes", s.target)
}

func TestRefusalLeavesTheFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	startFiledSource(t, ourBinary(t)).requireExactRewrites()
}

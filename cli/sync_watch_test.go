package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestSyncWatchesTheSource(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, rules := range map[string]string{"stream": "", "scan": "-psync", "no pause": "-psync -client|pause"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
			from := source.servers[0]
			cutOver := func() *runningSync {
				source.on(from, "SET a 1; SET soon 1 PX 500")
				options := []string{"--cutover", "--yes", "--replace", "--pause", "10m", "--watch-source", "10m"}
				r := startSync(t, target, source, slices.Concat(source.restrict(rules+" -config"), options)...)
				r.await("cutover", "")
				source.on(from, "CLIENT UNPAUSE")
				return r
			}
			r := cutOver()
			source.on(from, "GET a; EVAL return(1) 0; BLPOP queue 0.6; GET soon")
			target.on(target.servers[0], "SET a new")
			r.interrupt()
			r.await("stopped", "no write")
			require.Zero(t, r.wait())

			r = cutOver()
			source.on(from, "EVAL return(redis.call('incr','a')) 0")
			r.await("error", "has run INCR")
			require.Equal(t, exitProblems, r.wait())

			r = cutOver()
			from.Kill()
			r.interrupt()
			r.await("error", "cannot tell")
			require.Equal(t, exitProblems, r.wait())
		})
	}
}

func TestWatchOfTheSourceEnds(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	args := []string{"sync", target.addr(), "--yes", "--watch-source", "1"}
	args = append(args, source.restrict("-client|pause")...)
	require.Contains(t, run(t, append(args, "--from", source.addr())...).err, "--watch-source requires --cutover")
	terse := startEndpoint(t, source.addr())
	require.Contains(t, run(t, append(args, "--cutover", "--method", "scan", "--from", terse.addr)...).err,
		"needs INFO commandstats")
	require.Contains(t, run(t, append(args, "--cutover", "--from", source.addr())...).out, "no write")
}

// The statistics of a promoted replica also count the writes from before the cutover.
func TestWatchOfTheSourceFailsAtAFailover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	replica := source.addReplica()
	r := startSync(t, target, source, "--cutover", "--yes", "--watch-source", "10m")
	r.await("cutover", "")
	source.on(replica, "CLIENT UNPAUSE; REPLICAOF NO ONE")
	source.servers[0].Kill()
	r.await("error", "failed over or restarted")
	require.Equal(t, exitProblems, r.wait())
}

// A primary without replicas takes a new replication ID after repl-backlog-ttl, which is an hour by default.
func TestWatchOfTheSourceOutlastsItsBacklog(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0, "--repl-backlog-ttl", "1"), startSyncSide(t, 0, 0)
	r := startSync(t, target, source, "--cutover", "--yes", "--watch-source", "10m")
	r.await("cutover", "")
	poll.Until(t, func() bool {
		return strings.Contains(source.do(source.servers[0], "INFO", "replication").Str, "repl_backlog_active:0")
	})
	r.interrupt()
	r.await("stopped", "no write")
	require.Zero(t, r.wait())
}

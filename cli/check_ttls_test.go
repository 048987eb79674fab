package cli

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestCheckFindsTheTTLsOfAKilledSync(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source := startSyncSide(t, 0, 0)
	directives := slices.Concat(busSecret, []string{"--requirepass", "pw", "--masterauth", "pw"})
	g := (&votingNodes{t: t}).startSteady(3, directives...)
	g.must("create $0 $1 $2 -a pw")
	g.must("tenant $0 -a pw add jobs")
	check := func() (problems, warnings []topology.Problem) {
		var r checkResult
		require.NoError(t, json.Unmarshal([]byte(run(t, g.words("check $0 -a pw --json")...).out), &r))
		other := func(p topology.Problem) bool { return p.Kind != health.ShiftedTTLs }
		return slices.DeleteFunc(r.Problems, other), slices.DeleteFunc(r.Warnings, other)
	}
	sync := "sync $0 -a pw --yes --replace --tenant jobs --from " + source.addr()
	for _, data := range []string{"SET k v EX 9000", "HSET k a 1 b 2; HEXPIRE k 9000 FIELDS 1 b"} {
		// The TTLs of these keys are long, but not shifted.
		source.on(source.servers[0], "FLUSHALL; SET far 1 PXAT 253402300799000; SELECT 3; "+data)
		killed := exec.CommandContext(t.Context(), ourBinary(t).Path, g.words("cluster "+sync)...)
		killed.Env = []string{"XDG_STATE_HOME=" + t.TempDir()}
		require.NoError(t, killed.Start())
		poll.Until(t, func() bool {
			problems, warnings := check()
			require.Empty(t, problems)
			return len(warnings) == 1
		})
		require.NoError(t, killed.Process.Kill())
		require.Error(t, killed.Wait())
		poll.Until(t, func() bool { problems, _ := check(); return len(problems) == 1 })
		problems, _ := check()
		require.Regexp(t, `tenant jobs has TTLs .* key "k" of database 3`, problems[0].Text)

		g.must(sync + " --cutover")
		source.reopen()
		require.Empty(t, slices.Concat(check()))
	}
}

// Clients that pass milliseconds to EX set TTLs of centuries.
func TestCheckBlamesNoSyncForOtherLongTTLs(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := startSyncSide(t, 3, 0)
	for _, days := range []int{365, 400, 2 * 365} {
		key := fmt.Sprint(days)
		require.NoError(t, c.client.Do(t.Context(), "SET", key, "v", "EX", int64(days)*86_400_000).Err())
	}
	for _, s := range c.servers {
		poll.Until(t, func() bool { return !strings.Contains(c.do(s, "INFO", "keyspace").Str, "avg_ttl=0") })
	}
	got := run(t, "check", c.addr())
	require.Zero(t, got.status, got)
}

package cli

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestFixPrintsARestoreFromTheArchive(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	url := "file://" + t.TempDir()
	g := (&votingNodes{t: t}).startSteady(3, "--archive-url", url, "--archive-max-delay", "100ms")
	g.must("create $0 $1 $2")
	archived := func(nodes ...*testserver.Server) {
		now := time.Now().UnixMilli()
		for _, n := range nodes {
			poll.Until(t, func() bool {
				info, err := n.Do("INFO", "archive")
				return err == nil && client.InfoNumber(info.Str, "archive_restore_point_ms") > now+200
			})
		}
	}
	doAll(t, g.nodes[2], "SET a kept")
	archived(g.nodes...)
	g.nodes[2].Kill()

	fixed := run(t, g.words("fix $0 --fix-with-unreachable-primaries --yes")...)
	advice := regexp.MustCompile(`clusternode cluster (restore .*)`).FindStringSubmatch(fixed.out)
	require.NotNil(t, advice, "%v", fixed)
	archived(g.nodes[:2]...)
	refused := run(t, g.words("restore $0 --yes --missing-only --from "+url)...)
	require.Equal(t, exitProblems, refused.status, "%v", refused)
	require.Contains(t, strings.Join(strings.Fields(refused.err), " "), "--at before:")
	g.must(advice[1])
	require.Contains(t, run(t, g.words("call $0 GET a")...).out, "kept")
}

func TestTakeoverPrintsARestoreFromTheArchive(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(3, "--archive-url", "file://"+t.TempDir(), "--archive-max-delay", "100ms")
	g.must("create $0 $1 $2 --replicas 2")
	primary := awaitWrite(t, g.nodes...)
	require.Same(t, g.nodes[0], primary)
	replica := g.nodes[1]
	archived := func(n *testserver.Server) {
		now := time.Now().UnixMilli()
		poll.Until(t, func() bool {
			return client.InfoNumber(mustDo(t, n, "INFO", "archive").Str, "archive_restore_point_ms") > now+200
		})
	}
	poll.Until(t, func() bool { return mustDo(t, replica, "DBSIZE").Str == "1" })
	doAll(t, replica, "CONFIG SET masterauth wrong; CLIENT KILL TYPE master")
	poll.Contains(t, "master_link_status:down", func() string { return mustDo(t, replica, "INFO", "replication").Str })
	doAll(t, primary, "SET a archived")
	archived(primary)
	primary.Crash()

	restore := regexp.MustCompile(`clusternode cluster (restore .*--at before:.*--missing-only)`)
	poll.Until(t, func() bool { return restore.MatchString(run(t, g.words("failover $1")...).err) })
	advice := restore.FindStringSubmatch(g.must("failover $1 --takeover"))
	require.NotNil(t, advice)
	archived(replica)
	require.True(t, mustDo(t, replica, "GET", "a").Null)
	g.must(advice[1])
	require.Equal(t, "archived", mustDo(t, replica, "GET", "a").Str)
}

func TestFixSaysThatItCannotReadTheEndpoint(t *testing.T) {
	testrun.Tier2(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	s3 := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(s3.Close)
	g := (&votingNodes{t: t}).startSteady(3, "--archive-url", "s3://bucket", "--archive-endpoint", s3.URL, "--archive-region", "test")
	g.must("create $0 $1 $2")
	for _, n := range g.nodes {
		t.Cleanup(n.Kill)
		doAll(t, n, "ACL SETUSER default -config|get")
	}
	g.nodes[2].Kill()
	require.Contains(t, run(t, g.words("fix $0 --fix-with-unreachable-primaries --yes")...).out, "archive-endpoint")
}

package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// promoteAndRun runs a command before the archiver's first tick as a primary, because the transaction holds the gate.
func (n dbNode) promoteAndRun(command string) {
	n.expect("CONFIG SET replica-read-only no", "+OK")
	n.expect("MULTI", "+OK", "REPLICAOF NO ONE", "+QUEUED", command, "+QUEUED", "EXEC", "+OK")
}

func TestArchiveBeginsItsBranchBeforeTheFirstWrite(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--appendonly", "yes")
	r.c.awaitRewrite()
	p.s.Close()
	r.promoteAndRun("SET first-write v")

	files, err := filepath.Glob(filepath.Join(r.dir(), "appendonlydir", "*.incr.aof"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	before, _, found := strings.Cut(string(text), "first-write")
	require.True(t, found)
	require.Contains(t, before, `"replication_id":"`+r.s.replicationID())
	a.requireLatest(r)
	a.requireContinuous()
}

func TestArchiveRestoresTheTimeBeforeAFirstWriteThatIsAFlush(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p)
	want := r.c.do("DEBUG", "DIGEST")
	p.s.Close()
	r.promoteAndRun("FLUSHALL")
	a.requireLatest(r)

	var began int64
	for _, text := range a.objects(format.Segment) {
		if name, _ := format.ParseName(text); name.Offset == r.s.repl.Identity().Second-1 {
			began = max(began, name.Start)
		}
	}
	require.Equal(t, want, a.replay("", catalog.Request{At: time.UnixMilli(began)}).do("DEBUG", "DIGEST"))
}

// Without a majority, the restarted node begins no branch, but it has a new replication ID and may ping its replicas.
func TestArchiveContinuesAfterRestartsWithoutAMajority(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	start := func(directives ...string) dbNode {
		return a.start(append(directives, "--cluster-enabled", "yes", "--save", "3600 1", "--appendonly", "yes")...)
	}
	stop := func(n dbNode) {
		require.NoError(t, n.s.Shutdown(ShutdownFlags{}))
		<-n.s.Done()
	}
	n, voter := start(), start()
	form(t, testserver.Shards(2), n, voter)
	poll.Equal(t, "+OK", func() string { return n.c.do("SET", "b", "v") }, "the write")
	n.archived()
	voter.archived()
	stop(n)
	stop(voter)
	port := n.port
	for _, pings := range []bool{false, true, false, true, false} {
		n = start("--dir", n.dir(), "--port", port)
		if pings {
			require.True(t, n.s.awaitRecovery())
			n.s.ks.Gate(func() { n.s.repl.Stream.Append(-1, -1, []byte(encode("PING"))) })
		}
		stop(n)
	}
	time.Sleep(time.Second) // a shorter pause is never a gap
	n = start("--dir", n.dir(), "--port", port)
	voter = start("--dir", voter.dir(), "--port", voter.port)
	n.archived()
	voter.archived()
	require.Len(t, a.lineage("").Periods(nil), 1)
	require.Len(t, a.objects(format.BaseManifest), 2)
}

//go:build integration && !race

package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func newPatient(t *testing.T) *patient {
	t.Parallel()
	return &patient{votingNodes: &votingNodes{t: t}}
}

// rejects sends a command that must fail.
func (p *patient) rejects(node int, command, reason string) {
	p.t.Helper()
	_, err := p.nodes[node].Do(p.words(command)...)
	require.ErrorContains(p.t, err, reason, command)
}

func (p *patient) awaitNoProblems() {
	p.t.Helper()
	p.check(func(r checkResult) bool { return len(r.Problems) == 0 && !hasKind(r, "resharding") })
}

func hasKind(r checkResult, kind string) bool {
	for _, found := range append(r.Problems, r.Warnings...) {
		if string(found.Kind) == kind {
			return true
		}
	}
	return false
}

func TestSlotsMoveWhileArchiving(t *testing.T) {
	p, url := newPatient(t), "file://"+t.TempDir()
	p.form(2, 0, patientBus+" --enable-protected-configs yes")

	// Slot 15495 is half migrated, and slot 7365 has a stray key, when the archive is turned on.
	p.do(1, "SET a old")
	p.do(0, "CLUSTER SETSLOT 15495 IMPORTING "+p.id(1)+"; ASKING; SET {a}2 new")
	p.do(1, "CLUSTER SETSLOT 15495 MIGRATING "+p.id(0))
	p.do(1, "CLUSTER SETSLOT 7365 IMPORTING "+p.id(0)+"; ASKING; SET c stray; CLUSTER SETSLOT 7365 STABLE")
	p.must("call $0 CONFIG SET archive-url " + url)
	const refusal = "key by key while archive-url is set"
	p.rejects(0, "CLUSTER SETSLOT 0 NODE "+p.id(1), refusal)
	p.rejects(1, "CLUSTER SETSLOT 0 NODE "+p.id(1), refusal)
	p.must("fix $0")
	require.Equal(t, "old,new,stray", values(t, p.nodes[0], "a", "{a}2", "c"))

	p.refused("reshard $0 --from $0 --to $1 --slots 5 --key-by-key --yes", "only migrate atomically")
	mustDo(t, p.nodes[1], "CONFIG", "SET", "archive-url", "")
	p.refused("reshard $0 --from $0 --to $1 --slots 5 --key-by-key --yes", "only migrate atomically")
	require.NotContains(t, p.do(1, "CLUSTER NODES"), "[", "the target closes the slots that the source has refused")

	// Only node 0 archives: first as the source, and then as the target.
	for _, move := range [][2]int{{0, 1}, {1, 0}} {
		from, to := move[0], move[1]
		p.do(to, "CLUSTER SETSLOT 7365 IMPORTING "+p.id(from))
		p.do(from, "CLUSTER SETSLOT 7365 MIGRATING "+p.id(to))
		require.Equal(t, "stray", values(t, p.nodes[to], "c"))
		require.NotContains(t, p.do(0, "CLUSTER NODES")+p.do(1, "CLUSTER NODES"), "[")
	}
	p.do(1, "CONFIG SET archive-url "+url)

	for _, command := range []string{"reshard $0 --from $0 --to $1 --slots 1000", "rebalance $0", "del-node $0 $1 --drain"} {
		p.awaitNoProblems()
		p.must(command)
	}
	p.requireKeys()
}

func TestAutopilotScalesWhileArchiving(t *testing.T) {
	p := newPatient(t)
	p.pilot(3, "--cluster-shards 2 --cluster-replicas 0 --archive-url file://"+t.TempDir())
	p.must("scale $0 --shards 3")
	p.check(func(r checkResult) bool { return r.Nodes[0].SlotCount*r.Nodes[1].SlotCount*r.Nodes[2].SlotCount > 0 })
	p.requireKeys()
}

func TestSharedArchivePathsAreProtected(t *testing.T) {
	p, url := newPatient(t), "file://"+t.TempDir()
	p.start(2, busSecret...).start(1, append([]string{"--enable-protected-configs", "local"}, busSecret...)...).must("create $0 $1 $2")
	const refusal = "can't set protected config"
	p.rejects(0, "CLUSTER CONFIG SET archive-url "+url, refusal)
	p.rejects(0, "CLUSTER CONFIG SET archive-endpoint http://127.0.0.1:1", refusal)

	p.do(2, "CLUSTER CONFIG SET archive-url "+url)
	awaitReply(t, p.nodes, "CONFIG GET archive-url", "archive-url", url)
	state := p.do(0, "CLUSTER SHARED DUMP")
	mustDo(t, p.nodes[0], "CLUSTER", "SHARED", "RESTORE", state) // changes nothing
	p.do(0, "CLUSTER CONFIG UNSET archive-url")
	_, err := p.nodes[0].Do("CLUSTER", "SHARED", "RESTORE", state)
	require.ErrorContains(t, err, refusal)

	const withSecret = "archive-url s3://id:hunter2@bucket"
	got := run(t, "configure", p.nodes[0].Addr, withSecret)
	require.Contains(t, got.err, "credentials")
	p.do(0, "CONFIG SET slowlog-log-slower-than 0")
	p.rejects(0, "CONFIG SET "+withSecret, "credentials")
	p.rejects(0, "CLUSTER CONFIG SET "+withSecret, "credentials")
	log := mustDo(t, p.nodes[0], "SLOWLOG", "GET", "-1").String()
	require.Contains(t, log, "archive-url")
	require.NotContains(t, got.out+got.err+log+p.nodes[0].Log(), "hunter2")
}

func TestCheckReportsTheArchive(t *testing.T) {
	p, obstacle := newPatient(t), filepath.Join(t.TempDir(), "store")
	require.NoError(t, os.WriteFile(obstacle, nil, 0o600))
	p.start(3, "--appendonly", "yes", "--archive-url", "file://"+obstacle).must("create --replicas 2 $0 $1 $2")
	p.check(func(r checkResult) bool { return hasKind(r, "archive-store-failing") && r.Archive.Age == nil })

	result, status := restartWith(t, p.votingNodes, func(n *testserver.Server) {
		assert.NoError(t, n.Stop(time.Minute))
		assert.NoError(t, n.Restart())
	})
	require.Zero(t, status, "a failing store must not block a rolling restart: %s", result.Error)

	require.NoError(t, os.Remove(obstacle))
	p.route("SET", "k", "v")
	written := time.Now().UnixMilli()
	p.check(func(r checkResult) bool { return len(r.Problems) == 0 && r.Archive.RestorePoint > written })
	require.Regexp(t, `latest restore point in\s+file:\S+\s+is\s+\S+s\s+old`, run(t, "check", p.nodes[0].Addr).out)

	mustDo(t, p.nodes[1], "CONFIG", "SET", "archive-url", "")
	p.check(func(r checkResult) bool { return hasKind(r, "archive-differs") })
}

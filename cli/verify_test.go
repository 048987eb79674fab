package cli

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/compare"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func verified(t *testing.T, status int, args ...string) (r compare.VerifyResult) {
	t.Helper()
	got := run(t, append([]string{"verify", "--json", "--yes"}, args...)...)
	require.Equal(t, status, got.status, got)
	require.NoError(t, json.Unmarshal([]byte(got.out), &r), got)
	require.Equal(t, status == 0, r.Equal)
	return r
}

// writableReplicas adds the directives that let a test change a replica's data. A synchronous one is always read-only.
func writableReplicas(directives ...string) []string {
	return append(directives, "--replica-read-only", "no", "--cluster-durability", "async")
}

func TestVerifyAndRepair(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSyncSide(t, 1, 2, writableReplicas("--cluster-voters", "3", "--cluster-databases", "2")...)
	primary, replicas := d.withRole("master")[0], d.withRole("slave")
	d.on(primary, "SET a 1; SELECT 1; SET \xff 2; WAIT 2 0")
	require.Len(t, verified(t, 0, d.addr()).Replicas, 2)

	d.on(replicas[0], "SELECT 1; FLUSHDB")
	require.Contains(t, run(t, "verify", d.addr()).out, `db 1 key "\xff": this string is missing on the replica`)
	require.Contains(t, run(t, "check", d.addr(), "--json").out, "replica-mismatch")
	declined := runWith(t, "no\n", nil, "verify", d.addr(), "--repair", primary.Addr)
	require.NotZero(t, declined.status)
	require.Contains(t, declined.out, "It has 1 key, and the primary has 2")
	require.Contains(t, declined.out+declined.err, replicas[0].Addr+" (1 key), and replace it with that of "+primary.Addr+" (2 keys)")
	d.on(replicas[0], "CONFIG SET retain-replaced-files no")
	require.Contains(t, verified(t, 1, d.addr(), "--repair", primary.Addr).Error, "retain-replaced-files")
	d.on(replicas[0], "CONFIG SET retain-replaced-files yes")
	require.Len(t, verified(t, 0, d.addr(), "--repair", primary.Addr).Repairs, 1)
	require.NotContains(t, run(t, "check", d.addr(), "--json").out, "replica-mismatch")

	// The wrong winner can be undone with the retained data.
	d.on(replicas[0], "SELECT 1; FLUSHDB")
	repairs := verified(t, 0, d.addr(), "--repair", replicas[0].Addr).Repairs
	require.Len(t, repairs, 2)
	require.Equal(t, replicas[0].Addr, d.withRole("master")[0].Addr)
	require.NotContains(t, d.do(primary, "INFO", "keyspace").Str, "db1")
	succeed(t, "restore", d.addr(), "--from", repairs[0].Retained, "--missing-only", "--yes")
	require.EqualValues(t, 2, verified(t, 0, d.addr()).Replicas[0].Keys)

	replicas[1].Crash()
	r := verified(t, 1, d.addr())
	require.Equal(t, []int{1, 1}, []int{r.Count(compare.Equal), r.Count(compare.Unverified)})
}

func TestVerifyComparesFunctionLibraries(t *testing.T) {
	t.Parallel()
	d := startSyncSide(t, 0, 0)
	primary, replica := d.servers[0], d.addReplica()
	library := func(name, result string) string {
		return fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return %s end)", name, result)
	}
	for _, name := range []string{"changed", "same"} {
		d.do(primary, "FUNCTION", "LOAD", library(name, "1"))
	}
	verified(t, 0, d.addr())

	d.on(replica, "CONFIG SET replica-read-only no")
	d.do(replica, "FUNCTION", "LOAD", "REPLACE", library("changed", "2"))
	d.do(replica, "FUNCTION", "LOAD", library("extra", "3"))
	require.Equal(t, []compare.Difference{
		{Kind: compare.DiffersFunction, Library: "changed", Detail: "the content of this library differs"},
		{Kind: compare.DiffersFunction, Library: "extra", Detail: "this library exists only on the replica"},
	}, verified(t, 1, d.addr()).Replicas[0].Differences)
	require.Contains(t, run(t, "verify", d.addr()).out, `function library "extra": `)

	// The loser has no keys, but is retained.
	retained := verified(t, 0, d.addr(), "--repair", primary.Addr).Repairs[0].Retained
	succeed(t, "restore", d.addr(), "--from", retained, "--replace", "--yes")
	require.Equal(t, "3", d.do(primary, "FCALL", "extra", "0").Str)
}

func TestVerifyNamesTenants(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	directives := append(writableReplicas("--requirepass", "pw", "--masterauth", "pw"), busSecret...)
	g := (&votingNodes{t: t}).startSteady(3, directives...)
	g.must("-a pw create $0 $1 $2 --replicas 2")
	g.must("-a pw tenant $0 add jobs --sharded")
	access := topology.Access{Ctx: t.Context()}
	access.Who.Password = "pw"
	v, err := access.Look(g.nodes[0].Addr)
	require.NoError(t, err)
	defer v.Close()
	tenants, err := v.TenantRefs()
	require.NoError(t, err)
	selectDB := []string{"SELECT", fmt.Sprint(tenants[0].Number.DB(3))}
	for _, n := range v.Nodes {
		require.NoError(t, poll.Wait(func() error { // until the node has the tenant
			_, err := n.Conn.Do(selectDB...)
			return err
		}))
	}
	_, err = v.Primaries()[0].Conn.All([]string{"SET", "k", "v"}, []string{"WAIT", "2", "0"})
	require.NoError(t, err)
	verified(t, 0, g.nodes[0].Addr, "-a", "pw")
	_, err = v.Filter((*topology.Node).Replica)[0].Conn.Do("FLUSHDB")
	require.NoError(t, err)
	require.Contains(t, run(t, "verify", g.nodes[0].Addr, "-a", "pw").out, `tenant jobs db 3 key "k"`)
}

func TestBackupsAvoidAReplicaWithAMismatch(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSyncSide(t, 1, 2, writableReplicas("--cluster-voters", "3")...)
	d.on(d.withRole("master")[0], "SET a 1; WAIT 2 0")
	for _, r := range d.withRole("slave") {
		d.on(r, "FLUSHALL")
	}
	verified(t, 1, d.addr())
	dir, restored := t.TempDir(), startSyncSide(t, 0, 0)
	succeed(t, "backup", d.addr(), "--to", dir)
	succeed(t, "restore", restored.addr(), "--from", dir, "--yes")
	requireSameData(t, d, restored)
}

func TestBackupsAndQueriesAvoidADivergedReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSyncSide(t, 1, 2, append(writableReplicas("--cluster-voters", "3"), busSecret...)...)
	primary, replica := d.withRole("master")[0], d.withRole("slave")[0]
	d.on(primary, "TS.ADD t 1 1 LABELS l v; SET {a}1 v; WAIT 2 0")
	for _, r := range d.withRole("slave") {
		d.on(r, "FLUSHALL")
	}
	d.on(primary, "RENAME {a}1 {a}2")
	d.awaitInfo(replica, "replica_diverged", "1")
	dir, restored := t.TempDir(), startSyncSide(t, 0, 0)
	succeed(t, "backup", d.addr(), "--to", dir)
	succeed(t, "restore", restored.addr(), "--from", dir, "--yes")
	succeed(t, "compare", d.addr(), restored.addr())

	standalone := restored.addReplica()
	d.on(standalone, `REPLCONF verify-discard {}`)
	d.awaitInfo(standalone, "replica_diverged", "1")
	_, err := standalone.Do("TS.QUERYINDEX", "l=v")
	require.ErrorContains(t, err, "has diverged")

	// Queries avoid a replica that clients have written to in any case, so this one diverges without a write.
	d.on(replica, "CLIENT KILL TYPE master")
	d.awaitInfo(replica, "replica_diverged", "")
	d.awaitInfo(replica, "master_link_status", "up")
	d.on(replica, `REPLCONF verify-discard {}`)
	d.awaitInfo(replica, "replica_diverged", "1")
	d.on(primary, "FT.CREATE i SCHEMA a TAG") // INFO counts repeated queries only with an index
	poll.Contains(t, "fanout_repeats:0", func() string { return d.do(replica, "INFO", "search").Str })
	d.on(replica, "READONLY; TS.QUERYINDEX l=v")
	require.Regexp(t, `fanout_repeats:[1-9]`, d.do(replica, "INFO", "search").Str)
}

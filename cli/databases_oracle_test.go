//go:build oracle

package cli

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// TestNumberedDatabases runs the subcommands on a Valkey cluster with keys in several
// databases, replaces its binaries with ours, and runs them again.
func TestNumberedDatabases(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	valkey, err := testserver.Oracle("valkey91")
	require.NoError(t, err)
	servers := create(t, valkey, 3, "0", withDebug, "yes", "--cluster-databases", "4", "--cluster-node-timeout", "15000")
	a, b := servers[0], servers[1]
	dbs := []string{"0", "1", "3"}
	in := func(s *testserver.Server, db string, args ...string) testserver.Value {
		c, err := s.Dial()
		require.NoError(t, err)
		defer c.Close()
		_, err = c.Do("SELECT", db)
		require.NoError(t, err)
		v, err := c.Do(args...)
		require.NoError(t, err, args)
		require.False(t, v.IsError(), "%v: %s", args, v.Str)
		return v
	}
	ok := func(args ...string) string {
		got := run(t, args...)
		require.Zero(t, got.status, got)
		return got.out
	}
	// The keys are in the first and the last slot of a, whichever end reshard takes.
	keys := []string{client.KeyIn(slotSet(0)), client.KeyIn(slotSet(5460))}
	for _, key := range keys {
		for _, db := range dbs {
			in(a, db, "SET", key, "value"+db)
		}
	}
	intact := func() {
		t.Helper()
		var result checkResult
		decode(t, ok("check", a.Addr, "--json", "--search-multiple-owners"), &result)
		total := 0
		for _, n := range result.Nodes {
			total += n.Keys
			owned, err := slots.ParseSet(n.Slots)
			require.NoError(t, err)
			for _, s := range servers {
				for _, key := range keys {
					for _, db := range dbs {
						if s.Addr == n.Address && owned.Has(slots.Of([]byte(key))) {
							require.Equal(t, "value"+db, in(s, db, "GET", key).Str)
						}
					}
				}
			}
		}
		require.Equal(t, len(keys)*len(dbs), total)
	}
	ids := nodeIDs(t, servers)
	for _, bin := range []testserver.Binary{valkey, ours} {
		if bin == ours {
			shutDown(t, servers)
			for _, s := range servers {
				// In sync mode, a slot with keys outside database 0 would migrate atomically.
				require.NoError(t, s.RestartAs(ours, "--cluster-durability", "async"))
			}
			poll.Until(t, func() bool { return isHealthy(servers) })
			intact()
		}
		// fix completes a migration that has moved a key of database 1 and copied one of database 3.
		from, to := 0, 1
		if bin == ours {
			from, to = 1, 0
		}
		for _, key := range keys {
			slot, port := fmt.Sprint(slots.Of([]byte(key))), strconv.Itoa(servers[to].Port)
			in(servers[to], "0", "CLUSTER", "SETSLOT", slot, "IMPORTING", ids[from])
			in(servers[from], "0", "CLUSTER", "SETSLOT", slot, "MIGRATING", ids[to])
			in(servers[from], "1", "MIGRATE", "127.0.0.1", port, key, "1", "30000")
			in(servers[from], "3", "MIGRATE", "127.0.0.1", port, key, "3", "30000", "COPY")
		}
		ok("fix", a.Addr, "--yes")
		intact()

		dir := t.TempDir()
		ok("backup", a.Addr, "--to", dir)
		ok("call", a.Addr, "FLUSHALL")
		ok("restore", a.Addr, "--from", dir, "--yes")
		intact()
	}
	require.Contains(t, ok("reshard", a.Addr, "--from", a.Addr, "--to", b.Addr, "--slots", "1", "--key-by-key", "--yes"), "with 3 keys")
	intact()
	// A tool that knows only database 0 reassigns a slot of a.
	key := client.KeyIn(slotSet(100))
	for _, db := range dbs[1:] {
		in(a, db, "SET", key, "left"+db)
	}
	in(b, "0", "CLUSTER", "SETSLOT", "100", "IMPORTING", ids[0])
	in(a, "0", "CLUSTER", "SETSLOT", "100", "MIGRATING", ids[1])
	in(b, "0", "CLUSTER", "SETSLOT", "100", "NODE", ids[1])
	poll.Contains(t, "[100-<-", func() string { return in(a, "0", "CLUSTER", "NODES").Str })
	require.Contains(t, ok("fix", a.Addr, "--yes"), "receives 2 keys")
	for _, db := range dbs[1:] {
		require.Equal(t, "left"+db, in(b, db, "GETDEL", key).Str)
	}

	ok("del-node", b.Addr, a.Addr, "--drain", "--yes")
	a = b
	intact()

	standalone := testserver.Start(t, ours, testserver.Options{})
	for _, db := range []string{"0", "2", "4"} {
		in(standalone, db, "SET", key, "imported"+db)
	}
	imported := run(t, "import", b.Addr, "--from", standalone.Addr, "--copy", "--yes")
	require.Contains(t, imported.err, "skipped 1 key")
	for _, db := range []string{"0", "2"} {
		require.Equal(t, "imported"+db, in(b, db, "GETDEL", key).Str)
	}

	small := testserver.StartNodes(t, ours, 1)[0]
	ok("add-node", small.Addr, b.Addr)
	for _, mode := range []string{"--key-by-key", "--json"} {
		got := run(t, "reshard", b.Addr, "--from", b.Addr, "--to", small.Addr, "--slots", "1", "--yes", mode)
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.out+got.err, "cluster-databases")
	}
	var result checkResult
	decode(t, run(t, "check", b.Addr, "--json").out, &result)
	require.Len(t, result.Problems, 1)
	require.Equal(t, topology.KindDatabases, result.Problems[0].Kind)
}

func slotSet(s slots.Slot) *slots.Set {
	var set slots.Set
	set.Add(s)
	return &set
}

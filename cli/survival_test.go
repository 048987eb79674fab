//go:build integration

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// TestSubcommandsSurvive takes a cluster through all subcommands, once for each ordinary event of a long run.
func TestSubcommandsSurvive(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	temporary := refuseWith("LOADING loading", "BUSY busy", "TRYAGAIN later", "CLUSTERDOWN down", "MASTERDOWN down", "NOREPLICAS none")
	for _, event := range []struct {
		name               string
		fault              fault
		slow, closedOutput bool
		except             []string // subcommands that report this event
	}{
		{name: "lost request", fault: loseRequest, except: []string{"call"}},
		{name: "lost reply", fault: loseReply, except: []string{"call"}},
		{name: "temporary error", fault: temporary, except: reporting},
		{name: "connections killed at the prompt", slow: true},
		{name: "closed output", closedOutput: true},
	} {
		t.Run(event.name, func(t *testing.T) {
			t.Parallel()
			bin, err := testserver.Ours()
			require.NoError(t, err)
			nodes := testserver.StartNodes(t, bin, 4, "--repl-diskless-sync-delay", "0", "--cluster-secret", "0123456789abcdef0123456789abcdef")
			single := startSyncSide(t, 0, 0)
			server, cluster := single.servers[0], &syncSide{t: t, servers: nodes[:3]}
			single.do(server, "FUNCTION", "LOAD", syncTestLibrary)
			const keys = 40
			var first slots.Set // of the third node, for a migration key by key
			first.Add(topology.Share(2, 3).First)
			single.do(server, "SET", "{"+client.KeyIn(&first)+"}", "v")
			for i := range keys - 1 {
				single.on(server, fmt.Sprintf("RPUSH list%d a b; PEXPIREAT list%[1]d 4102444800000", i))
			}
			var std Streams
			killClients := func() {
				for _, s := range append(nodes[:4:4], server) {
					_, _ = s.Do("CLIENT", "KILL", "TYPE", "normal") // The outcome of the subcommand is what counts.
				}
			}
			if event.closedOutput {
				std.Out = closedPipe{}
			}
			flush := func() { cluster.onPrimaries("FLUSHALL") }
			setRegions := func() {
				for _, n := range nodes {
					cluster.do(n, "CONFIG", "SET", "cluster-region", "east")
				}
			}
			openSlot := func() {
				n, err := topology.Ask(t.Context(), nodes[0].Addr, client.Credentials{})
				require.NoError(t, err)
				defer n.Conn.Close()
				slot, to := fmt.Sprint(slots.Of([]byte(client.KeyIn(&n.Slots)))), cluster.do(nodes[1], "CLUSTER", "MYID").Str
				cluster.do(nodes[1], "CLUSTER", "SETSLOT", slot, "IMPORTING", n.ID)
				cluster.do(nodes[0], "CLUSTER", "SETSLOT", slot, "MIGRATING", to)
			}
			secret := filepath.Join(t.TempDir(), "secret")
			require.NoError(t, os.WriteFile(secret, []byte("fedcba9876543210fedcba9876543210"), 0o600))
			archive := t.TempDir()
			branch := newBranch(t, archive, "0-16383")
			branch.base("a=1")
			branch.segment("INCR a")
			expand := strings.NewReplacer("$report", filepath.Join(t.TempDir(), "report.json"), "$archive", "file://"+archive, "$secret", secret, "$0", nodes[0].Addr, "$1", nodes[1].Addr, "$2", nodes[2].Addr, "$3", nodes[3].Addr, "$single", server.Addr, "$dir", t.TempDir())
			covered := map[string]bool{"scale": true, "rotate-password": true, "tenant": true} // Their own tests have the autopilot and a password.
			for _, step := range []struct {
				before func()
				line   string
				prints string
			}{
				{nil, "create $0 $1 $2", "is ready"},
				{nil, "assess $single", fmt.Sprint(keys, " keys")},
				{nil, "import $0 --from $single --copy", fmt.Sprint(keys, " keys imported")},
				{nil, "sync $0 --from $single --replace --cutover", "Switch the clients"},
				{nil, "allow-writes $single", "[OK]"},
				{nil, "check $0", "slots are covered"},
				{nil, "info $0", fmt.Sprint(keys, " keys")},
				{nil, "watch $0 --count 1", "keys"},
				{nil, "events $0", ""},
				{nil, "memory $0", "list*"},
				{nil, "slowlog $0", ""},
				{nil, "report $0 --to $report", "3 nodes"},
				{nil, "call $0 DBSIZE", ""},
				{nil, "set-timeout $0 60000", "on 3 nodes"},
				{nil, "reshard $0 --from $2 --to $1 --slots 2 --key-by-key", "Migrated 2 slots with 1 key"},
				{nil, "reshard $0 --from $0 --to $1 --slots 1100", "Migrated 1100 slots"},
				{nil, "rebalance $0", "Migrated"},
				{openSlot, "fix $0", "slots are covered"},
				{nil, "backup $0 --to $dir", fmt.Sprint("Backed up ", keys, " keys")},
				{flush, "restore $0 --from $dir", fmt.Sprint(keys, " keys restored")},
				{nil, "archive $archive verify", "no gaps"},
				{nil, "add-node $3 $0 --primary-id $2", "is now a replica"},
				{func() { cluster.awaitInfo(nodes[3], "master_link_status", "up") }, "verify $0", "equals"},
				{nil, "failover $3", "is now the primary"},
				{nil, "restart $0 --exec {port} --force --discard-unsaved --dry-run", "(primary)"},
				{nil, "voters $0 set 3", "Fixed voters are on"},
				{nil, "configure $0 SETTING", "hz"},
				{nil, "rotate-secret $0 --new-file $secret --no-save", "was added"},
				{nil, "rotate-secret $0 --new-file $secret --no-save --finish", "has finished"},
				{setRegions, "region $0 switch east", "Region east is active"},
				{nil, "region $0 list", "active"},
				{nil, "region $0 off", "no active region"},
				{nil, "autopilot status $0", "is off"},
				{nil, "del-node $0 $2", "was removed"},
				{nil, "compare $single $0", fmt.Sprint("No differences in ", keys, " keys")},
			} {
				if step.before != nil {
					step.before()
				}
				args := strings.Fields(expand.Replace(step.line))
				if at := slices.Index(args, "SETTING"); at >= 0 {
					args[at] = "hz 11"
				}
				covered[args[0]] = true
				if event.slow {
					std.In = slowAnswer(sync.OnceFunc(killClients))
				}
				var f fault
				if event.fault != nil && !slices.Contains(event.except, args[0]) {
					f = oncePerKind(event.fault)
				}
				if args[0] == "sync" && event.closedOutput { // Nobody would learn when to switch the clients.
					require.Contains(t, runFaulty(t, nil, std, args...).err, "there was no cutover")
					require.Equal(t, "none", client.InfoField(single.do(server, "INFO").Str, "paused_actions"))
					require.Zero(t, runFaulty(t, nil, Streams{}, args...).status)
					continue
				}
				got := runFaulty(t, f, std, args...)
				require.Zero(t, got.status, "%s: %v", step.line, got)
				if !event.closedOutput {
					require.Contains(t, got.out, step.prints, step.line)
				}
			}
			require.Len(t, covered, len(subcommands))
			for _, n := range nodes {
				require.Equal(t, "no", cluster.do(n, "CONFIG", "GET", "import-mode").Elems[1].Str)
			}
		})
	}
}

func TestRepairSurvives(t *testing.T) {
	t.Parallel()
	d := startSyncSide(t, 0, 0)
	primary, replica := d.servers[0], d.addReplica()
	d.on(primary, "SET a 1; WAIT 1 0")
	d.on(replica, "CONFIG SET replica-read-only no")
	for _, f := range []fault{loseRequest, loseReply, refuseWith("BUSY busy")} {
		d.on(replica, "SET a 2")
		got := runFaulty(t, oncePerKind(f), Streams{}, "verify", d.addr(), "--repair", primary.Addr, "--yes")
		require.Zero(t, got.status, got)
		require.Equal(t, "1", d.do(replica, "GET", "a").Str)
	}
}

func TestCallNeverRepeats(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	d := &syncSide{t: t, servers: testserver.StartCluster(t, bin, 1)}
	got := runFaulty(t, onCommand("INCR", loseReply), Streams{}, "call", d.addr(), "INCR", "n")
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.out, "may or may not have run")
	require.Equal(t, "1", d.do(d.servers[0], "GET", "n").Str)
	require.Contains(t, runFaulty(t, onCommand("INCR", refuseWith("BUSY busy")), Streams{}, "call", d.addr(), "INCR", "n").out, "BUSY")
}

func TestReconnect(t *testing.T) {
	t.Parallel()
	d := startSyncSide(t, 0, 0)
	s := d.servers[0]
	c, err := client.Dial(client.WithRetries(t.Context(), &client.RetryPolicy{}), s.Addr, client.Credentials{})
	require.NoError(t, err)
	defer c.Close()
	_, err = c.All([]string{"SELECT", "3"}, []string{"INCR", "n"})
	require.NoError(t, err)

	// The connection is closed before the command is sent, so any command is safe.
	d.do(s, "CLIENT", "KILL", "TYPE", "normal")
	poll.Until(t, func() bool { return !c.Idle() })
	n, err := c.Text("INCR", "n")
	require.NoError(t, err)
	require.Equal(t, "2", n, "the database is selected again")

	s.Crash()
	require.NoError(t, s.Restart())
	_, err = c.Do("SCAN", "0")
	require.ErrorContains(t, err, "has restarted")
}

func TestPlanIsCheckedAfterThePrompt(t *testing.T) {
	t.Parallel()
	d := startSyncSide(t, 3, 0)
	reshard := []string{"reshard", d.addr(), "--from", d.servers[0].Addr, "--to", d.servers[1].Addr, "--slots", "1"}
	var other ran
	got := runFaulty(t, nil, Streams{In: slowAnswer(func() { other = run(t, append(reshard, "--yes")...) })}, reshard...)
	require.Zero(t, other.status, other)
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.err, "changed before the answer")
}

func TestWatchEndsWithItsOutput(t *testing.T) {
	t.Parallel()
	require.Zero(t, runFaulty(t, nil, Streams{Out: closedPipe{}}, "watch", newMockCluster(t).addrs[0]).status)
}

func TestRestoreChecksKeysFirst(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	d, dir := &syncSide{t: t, servers: testserver.StartCluster(t, bin, 1, "--cluster-databases", "2", "--repl-diskless-sync-delay", "0")}, t.TempDir()
	s := d.servers[0]
	d.do(s, "FUNCTION", "LOAD", syncTestLibrary)
	d.on(s, "SET a 1; SET b 1; SELECT 1; SET c 1; ACL SETUSER limited on >pw ~* +@all -exists")
	require.Zero(t, run(t, "backup", d.addr(), "--to", dir).status)
	d.on(s, "FLUSHALL; FUNCTION FLUSH; SET c other; SELECT 1; SET c mine")
	restore := []string{"restore", d.addr(), "--from", dir, "--yes"}
	for _, user := range [][]string{nil, {"--user", "limited", "-a", "pw"}} {
		got := run(t, append(restore, user...)...)
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.err, `already has 1 key of the files (BUSYKEY): "c"`)
		require.Equal(t, "1", d.do(s, "DBSIZE").Str)
		require.Empty(t, d.do(s, "FUNCTION", "LIST").Elems)
	}
	d.on(s, "SELECT 1; DEL c")
	require.Contains(t, run(t, append(restore, "--user", "limited", "-a", "pw")...).out, "3 keys restored")
}

//go:build oracle

package scenarios

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestNewerClusterCommands compares replies with those of the server that introduced the command.
func TestNewerClusterCommands(t *testing.T) {
	t.Parallel()
	for oracle, script := range map[string]string{
		"valkey91": `command info clusterscan cluster|flushslot; mset {a}1 v {a}2 v; clusterscan 0-{a}-0 match *1 slot 15495
			clusterscan 0-{a}-0 type list; clusterscan x-{a}-77 match {a}2; clusterscan 0-{a}-0 match {b}*; clusterscan 0-{a}-0 slot 1
			clusterscan 0 match {b}* slot 1; clusterscan 0 slot 99999; clusterscan 0 slot 1 slot 2; clusterscan 0 count 0
			clusterscan 0 count x; clusterscan 0 type foo; clusterscan 0 foo; clusterscan 0 match; clusterscan 0-{a}--1; clusterscan {a}
			cluster flushslot x; cluster flushslot 1 foo; cluster flushslot 1 sync a; cluster flushslot 1; dbsize
			cluster flushslot 15495 async; dbsize`,
		"redis88": `command info trimslots cluster|migration; trimslots ranges 1 16000 16001; trimslots ranges 1 5 6; trimslots ranges 2 5 6
			trimslots x 1 5 6; trimslots ranges x 1 1; trimslots ranges 1 5 1; trimslots ranges 1 5 99999; trimslots ranges 2 1 5 3 4
			cluster migration import 1; cluster migration import 1 2 3; cluster migration import 5 1; cluster migration import 1 x
			cluster migration import 1 5 3 7; cluster migration import 16000 16001; cluster migration import 0 16383
			cluster migration foo bar; cluster migration status id; cluster migration status id x; cluster migration status all
			cluster migration status foo; cluster migration status all x; cluster migration cancel all; cluster migration cancel id x`,
	} {
		t.Run(oracle, func(t *testing.T) {
			t.Parallel()
			ourBin, err := testserver.Ours()
			require.NoError(t, err)
			theirBin, err := testserver.Oracle(oracle)
			require.NoError(t, err)
			ours, theirs := testserver.StartCluster(t, ourBin, 2)[1], testserver.StartCluster(t, theirBin, 2)[1]
			for line := range strings.FieldsFuncSeq(script, func(c rune) bool { return c == ';' || c == '\n' }) {
				args := strings.Fields(line)
				require.Equal(t, fmt.Sprint(theirs.Do(args...)), strings.ReplaceAll(fmt.Sprint(ours.Do(args...)), ours.Addr, theirs.Addr), line)
			}
		})
	}
}

// TestNewerClusterManagers runs the --cluster subcommands of valkey-cli 9.1 and redis-cli 8.8.
func TestNewerClusterManagers(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"redis88-cli", "valkey91-cli", "valkey91-cli --cluster-use-atomic-slot-migration"} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			bin, err := testserver.Ours()
			require.NoError(t, err)
			tool := strings.Fields(line)
			manage := func(args ...string) {
				t.Helper()
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
				defer cancel()
				args = append(append([]string{"--cluster"}, args...), "--cluster-yes")
				out, err := exec.CommandContext(ctx, filepath.Join(os.Getenv("ORACLES"), tool[0]), append(args, tool[1:]...)...).CombinedOutput()
				require.NoError(t, err, "%s\n%s", args, out)
			}
			nodes := testserver.StartNodes(t, bin, 4, "--cluster-node-timeout", "15000", "--cluster-allow-replica-migration", "no", "--cluster-databases", "3")
			dbs := []string{"0", "2"}
			if tool[0] == "redis88-cli" { // it knows only database 0
				dbs = dbs[:1]
			}
			in := func(node int, db string, args ...string) string {
				c, err := nodes[node].Dial()
				require.NoError(t, err)
				defer c.Close()
				_, err = c.Do("SELECT", db)
				require.NoError(t, err)
				v, _ := c.Do(args...)
				return v.Str
			}
			ask := func(node int, args ...string) string {
				v, _ := nodes[node].Do(args...)
				return v.Str
			}
			seed, first, added := nodes[0].Addr, ask(0, "CLUSTER", "MYID"), ask(3, "CLUSTER", "MYID")
			// The managers refuse to work while the nodes disagree.
			agree := func(slots string) {
				t.Helper()
				for i := range nodes {
					poll.Until(t, func() bool {
						for entry := range strings.Lines(ask(i, "CLUSTER", "NODES")) {
							if strings.HasPrefix(entry, added) {
								return strings.HasSuffix(entry, " connected"+slots+"\n")
							}
						}
						return false
					})
				}
			}
			manage("create", seed, nodes[1].Addr, nodes[2].Addr)
			manage("add-node", nodes[3].Addr, seed)
			require.NoError(t, testserver.AwaitCluster(nodes, 4))
			const key = "{06S}" // in slot 0
			for _, db := range dbs {
				require.Equal(t, "OK", in(0, db, "SET", key, "v"+db))
			}
			manage("reshard", seed, "--cluster-from", first, "--cluster-to", added, "--cluster-slots", "1")
			agree(" 0")
			manage("reshard", seed, "--cluster-from", first, "--cluster-to", added, "--cluster-slots", "4")
			agree(" 0-4")
			for _, db := range dbs {
				require.Equal(t, "v"+db, in(3, db, "GET", key))
			}
			manage("check", seed)
			manage("rebalance", seed, "--cluster-weight", added+"=0")
			agree("")
			for _, db := range dbs {
				require.Contains(t, []string{in(0, db, "GET", key), in(1, db, "GET", key), in(2, db, "GET", key)}, "v"+db)
			}
			manage("del-node", seed, added)
		})
	}
}

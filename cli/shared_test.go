package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

var (
	busSecret   = []string{"--cluster-secret", "0123456789abcdef0123456789abcdef"}
	bothSharing = append([]string{"--cluster-shared-users", "yes", "--cluster-shared-functions", "yes"}, busSecret...)
)

// threeVoters returns a cluster of three primaries with fixed voters.
func threeVoters(t *testing.T, directives ...string) *votingNodes {
	g := (&votingNodes{t: t}).startSteady(3, directives...)
	g.must("create $0 $1 $2")
	return g
}

func libraryNamed(name string) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return 1 end)", name)
}

// awaitReply waits until each node has a reply with these strings. A change may take effect after its own reply.
func awaitReply(t *testing.T, nodes []*testserver.Server, command string, want ...string) {
	t.Helper()
	poll.Passes(t, func(t *poll.Attempt) {
		for _, n := range nodes {
			reply, err := n.Do(strings.Fields(command)...)
			require.NoError(t, err)
			var got []string
			for _, v := range reply.Elems {
				if len(v.Elems) > 1 { // a library
					v = v.Elems[1]
				}
				got = append(got, v.Str)
			}
			require.ElementsMatch(t, want, got, "%s: %s", n.Addr, command)
		}
	})
}

func TestToolsWithSharing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := threeVoters(t, bothSharing...)
	g.must("call $0 ACL SETUSER admin on >secret ~* &* +@all")
	require.Zero(t, run(t, "call", g.nodes[0].Addr, "FUNCTION", "LOAD", libraryNamed("one")).status)

	configure := func(input string, args ...string) ran {
		return runWith(t, input, nil, append([]string{"configure", g.nodes[1].Addr}, args...)...)
	}
	require.Zero(t, configure("", "maxmemory 1gb", "save 900 1", "save 60 5", "cluster-node-timeout 16000").status)
	awaitReply(t, g.nodes, "CONFIG GET maxmemory save", "maxmemory", "1073741824", "save", "900 1 60 5")
	require.Contains(t, configure("", "maxmemory 1024mb", "save 900 1 60 5", "cluster-node-timeout 16000").out, "need no change")
	require.Contains(t, configure("no\n", "maxmemory 2gb").err, "nothing was changed")
	require.Regexp(t, `unset +save`, configure("", "maxmemory 2gb", "--dry-run").out)
	awaitReply(t, g.nodes, "CONFIG GET maxmemory save", "maxmemory", "1073741824", "save", "900 1 60 5")
	require.Regexp(t, `(?s)\bset +save.*unset +maxmemory`, configure("", "--reset", "--unset", "MAXMEMORY", "--dry-run").out)
	require.Contains(t, configure("no\n", "cluster-node-timeout 16000", "--reset").err, "nothing was changed")
	require.Zero(t, configure("yes\n", "cluster-node-timeout 16000", "--reset").status)
	awaitReply(t, g.nodes, "CONFIG GET maxmemory save", "maxmemory", "0", "save", "3600 1 300 100 60 10000")
	require.Zero(t, configure("yes\n", "cluster-node-timeout 16000").status)
	awaitReply(t, g.nodes, "CONFIG GET maxmemory save", "maxmemory", "0", "save", "")

	require.Contains(t, g.must("set-timeout $0 17000"), "shared")
	awaitReply(t, g.nodes, "CLUSTER CONFIG GET cluster-*", "cluster-node-timeout", "17000", topology.UsersSwitch, "yes", topology.FunctionsSwitch, "yes")
	g.refused("voters $0 set 0", "CLUSTER CONFIG UNSET")

	g.startSteady(1, bothSharing...).must("add-node $3 $0")
	awaitReply(t, g.nodes[3:], "FUNCTION LIST", "one")
	require.Contains(t, g.must("check --user admin --pass secret $3"), "The nodes share 3 settings, 1 user and 1 function library")

	mustDo(t, g.nodes[3], "ACL", "SETUSER", "default", "-keys")
	result := awaitCheck(t, g.nodes[0].Addr, func(r checkResult) bool { return len(r.Problems) > 0 })
	require.Equal(t, health.UsersDiffer, result.Problems[0].Kind)
	require.Contains(t, result.Problems[0].Text, "are not shared")
	require.Equal(t, 1, result.Shared.Users)

	g.must("del-node --user admin --pass secret $0 $3")
	awaitReply(t, g.nodes[3:], "CONFIG GET cluster-node-timeout", "cluster-node-timeout", steadyTimeout[1])

	// sync replaces the libraries through all primaries at once.
	source := testserver.StartCluster(t, ourBinary(t), 1, "--repl-diskless-sync-delay", "0")[0]
	mustDo(t, source, "FUNCTION", "LOAD", libraryNamed("two"))
	g.must("sync $0 --cutover --replace --from " + source.Addr)
	awaitReply(t, g.nodes[:3], "FUNCTION LIST", "two")
}

func TestSecondRestoreRevivesNoUser(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target, dir := threeVoters(t, bothSharing...), threeVoters(t, bothSharing...), t.TempDir()
	doAll(t, awaitWrite(t, source.nodes...), "ACL SETUSER app on >leaked +ping")
	source.must("backup $0 --to " + dir)
	target.must("restore $0 --from " + dir)
	primary := awaitWrite(t, target.nodes...)
	require.Equal(t, "1", doAll(t, primary, "FLUSHALL; ACL DELUSER app").Str)
	require.Contains(t, target.must("restore $0 --from "+dir), "The target is in use")
	require.NotContains(t, doAll(t, primary, "ACL USERS").String(), "app")
}

func TestBackupCarriesSharedState(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := threeVoters(t, append([]string{"--user", "local", "on", ">old-password", "+ping"}, bothSharing...)...), t.TempDir()
	for _, command := range [][]string{
		{"ACL", "SETUSER", "app", "on", ">app-password", "+ping"},
		{"ACL", "SETUSER", "admin", "on", ">old-password", "+ping"},
		{"CLUSTER", "SHARED", "ADOPT", "local"},
		{"CLUSTER", "CONFIG", "SET", "slowlog-max-len", "7"},
		{"FUNCTION", "LOAD", libraryNamed("one")},
	} {
		require.False(t, mustDo(t, source.nodes[0], command...).IsError())
	}
	awaitWrite(t, source.nodes...)
	var index backup.Index
	require.NoError(t, json.Unmarshal([]byte(source.must("backup --json $0 --to "+dir)), &index))
	require.Equal(t, "3 settings, 3 users and 1 function library", index.Shared.Contents())
	file := filepath.Join(dir, index.Shared.Name)
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NotContains(t, string(content), "app-password")
	require.NotContains(t, source.must("backup --json --no-shared $0 --to "+t.TempDir()), index.Shared.Name)

	restore := "restore $0 --from " + dir
	t.Run("damaged", func(t *testing.T) {
		g := &votingNodes{t, source.nodes}
		require.NoError(t, os.WriteFile(file, content[1:], 0o600))
		g.refused(restore, "SHA-256")
		require.NoError(t, os.Remove(file))
		g.refused(restore, index.Shared.Name)
		require.NoError(t, os.WriteFile(file, content, 0o600))
	})
	t.Run("in use", func(t *testing.T) {
		t.Parallel()
		g := &votingNodes{t, source.nodes}
		primary := awaitWrite(t, g.nodes...)
		for _, emptying := range []string{"PING", "FLUSHALL"} {
			doAll(t, primary, "ACL DELUSER app; "+emptying)
			g.must(restore + " --replace")
			require.NotContains(t, doAll(t, primary, "ACL USERS").String(), "app")
		}
		g.must(restore + " --replace --shared")
		require.Contains(t, doAll(t, primary, "ACL USERS").String(), "app")
	})
	t.Run("no fixed voters", func(t *testing.T) {
		t.Parallel()
		g := &votingNodes{t, testserver.StartCluster(t, ourBinary(t), 1, busSecret...)}
		g.refused(restore, "needs fixed voters")
		require.Equal(t, "0", mustDo(t, g.nodes[0], "DBSIZE").Str)
		require.Contains(t, g.must(restore+" --no-shared"), "1 key restored")
		awaitReply(t, g.nodes, "FUNCTION LIST", "one")
		awaitReply(t, g.nodes, "ACL USERS", "default")
	})
	t.Run("open bus", func(t *testing.T) {
		t.Parallel()
		threeVoters(t).refused(restore, "needs an authenticated cluster bus")
	})
	t.Run("merged", func(t *testing.T) {
		t.Parallel()
		g := threeVoters(t, append([]string{"--user", "local", "on", ">local-password", "+ping"}, busSecret...)...)
		g.must("call $0 ACL SETUSER admin on >secret ~* &* +@all")
		g.must("call $0 ACL SETUSER reader on >secret +ping +info +dbsize +cluster")
		g.must("call $0 ACL SETUSER setter on >secret +ping +info +dbsize +cluster +config")
		require.Zero(t, run(t, "call", g.nodes[0].Addr, "FUNCTION", "LOAD", libraryNamed("own")).status)
		g.must("configure $0")
		mustDo(t, g.nodes[0], "CLUSTER", "CONFIG", "SET", "slowlog-max-len", "8", "maxmemory-samples", "6")

		g.refused("backup $0 --user reader --pass secret --to "+t.TempDir(), "--no-shared")
		g.refused(restore+" --user reader --pass secret", "NOPERM")
		g.refused(restore+" --replace --user setter --pass secret", "'acl|setuser'")
		g.refused(restore, `"setting slowlog-max-len" "user admin" "user local"`)
		awaitReply(t, g.nodes, "CLUSTER CONFIG GET *", "slowlog-max-len", "8", "maxmemory-samples", "6")

		// The backup takes the password and the permissions from the user that restores it.
		got := run(t, g.words(restore+" --yes --json --replace --user admin --pass secret")...)
		var result backup.RestoreResult
		require.NoError(t, json.Unmarshal([]byte(got.out), &result), got)
		require.Equal(t, exitProblems, got.status)
		require.Equal(t, 1, result.Keys, got)
		require.Equal(t, []string{"user local"}, result.SharedLeftOut, got)
		awaitReply(t, g.nodes, "CONFIG GET slowlog-max-len maxmemory-samples", "slowlog-max-len", "7", "maxmemory-samples", "6")
		awaitReply(t, g.nodes, "ACL USERS", "default", "admin", "app", "local", "reader", "setter")
		awaitReply(t, g.nodes, "FUNCTION LIST", "one", "own")
		for user, password := range map[string]string{"app": "app-password", "admin": "old-password", "local": "local-password"} {
			c, err := client.Dial(t.Context(), g.nodes[2].Addr, client.Credentials{User: user, Password: password})
			require.NoError(t, err, user)
			c.Close()
		}
		g.must("check $0")
	})
}

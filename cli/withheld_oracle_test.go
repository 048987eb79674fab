//go:build oracle

package cli

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/managed"
	"clusternode/internal/testing/testserver"
)

// addRestrictedUser creates the user u with the password pw.
func addRestrictedUser(t *testing.T, s *testserver.Server, rules ...string) {
	doAll(t, s, "ACL SETUSER u reset on >pw "+strings.Join(rules, " "))
}

func TestImportFromManagedServices(t *testing.T) {
	t.Parallel()
	redis72, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	source := testserver.Start(t, redis72, testserver.Options{})
	target := testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "2", "--appendonly", "yes")[0]
	imports := func(more ...string) ran {
		return run(t, append([]string{"import", target.Addr, "--from", source.Addr, "--from-user", "u", "--from-pass", "pw", "--yes"}, more...)...)
	}
	for _, service := range slices.DeleteFunc(managed.Services(), func(s managed.Service) bool { return !s.Standalone }) {
		addRestrictedUser(t, source, service.Rules()...)
		for _, options := range [][]string{{"--move"}, nil} {
			doAll(t, target, "FLUSHALL")
			doAll(t, source, "FLUSHALL; SET a 1 EX 100000; HSET h f v")
			if !service.OneDatabase {
				doAll(t, source, "SELECT 1; RPUSH l x")
			}
			got := imports(options...)
			require.Zero(t, got.status, "%s: %v", service.Name, got)
			require.Contains(t, got.out, "refuses MIGRATE")
			require.Contains(t, doAll(t, target, "INFO keyspace").Str, "db0:keys=2,expires=1")
			require.Equal(t, service.OneDatabase, doAll(t, target, "SELECT 1; LLEN l").Str == "0")
			require.Equal(t, options != nil, doAll(t, source, "DBSIZE").Str == "0")
		}
	}
}

// runAdvisedSync runs the first command of an error, with values for its placeholders and the password pw.
func runAdvisedSync(t *testing.T, failed ran, placeholders ...string) {
	t.Helper()
	require.Equal(t, exitProblems, failed.status, failed)
	require.NotEmpty(t, recommended(failed.err), failed)
	command := strings.NewReplacer(append(placeholders, "'", "")...).Replace(recommended(failed.err)[0])
	got := runWith(t, "pw\n", nil, append(strings.Fields(command), "--yes", "--watch-source", "0")...)
	require.Zero(t, got.status, "%s: %v", command, got)
}

func TestSyncThatImportAdvises(t *testing.T) {
	t.Parallel()
	redis72, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	for name, c := range map[string]struct{ targetData, db, kept string }{
		"empty":     {"PING", "0", "1"},
		"keys":      {"SET other 1", "1", "1"},
		"functions": {"", "1", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			source := testserver.Start(t, redis72, testserver.Options{})
			target := testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "2")[0]
			doAll(t, source, "SET a 1")
			addRestrictedUser(t, source, append(managed.Named("elasticache").Rules(), "-dump")...)
			if c.targetData == "" {
				mustDo(t, target, "FUNCTION", "LOAD", "#!lua name=own\nredis.register_function('f', function() return 1 end)")
			} else {
				doAll(t, target, c.targetData)
			}
			// Without --yes and input, a prompt would end the import.
			got := run(t, "import", target.Addr, "--from", source.Addr, "--from-user", "u", "--from-pass", "pw", "--allow-missing-indexes", "--replace")
			require.Contains(t, got.err, "refuses DUMP")
			require.NotContains(t, got.err, " --user")
			require.Contains(t, recommended(got.err)[0], "--allow-missing-indexes")
			require.NotContains(t, recommended(got.err)[0], "--replace")
			runAdvisedSync(t, got, "EMPTY_DB", c.db)
			require.Equal(t, "1", doAll(t, target, "SELECT "+c.db+"; GET a").Str)
			require.Equal(t, c.kept, doAll(t, target, "SELECT 0; DBSIZE").Str)
		})
	}
	t.Run("cluster", func(t *testing.T) {
		source := testserver.StartCluster(t, redis72, 1)[0]
		target := testserver.StartCluster(t, ourBinary(t), 1)[0]
		doAll(t, source, "SET a 1")
		runAdvisedSync(t, run(t, "import", target.Addr, "--from", source.Addr))
		require.Equal(t, "1", doAll(t, target, "GET a").Str)
	})
}

func TestImportNeedsOnlyOneOfDumpAndMigrate(t *testing.T) {
	t.Parallel()
	redis72, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	source := testserver.Start(t, redis72, testserver.Options{})
	target := testserver.StartCluster(t, ourBinary(t), 1)[0]
	for key, rules := range map[string]string{"a": "~* +@all -dump", "b": "~b +@all -migrate"} {
		doAll(t, source, "FLUSHALL; SET "+key+" 1")
		addRestrictedUser(t, source, rules)
		got := run(t, "import", target.Addr, "--from", source.Addr, "--from-user", "u", "--from-pass", "pw", "--yes")
		require.Zero(t, got.status, got)
		require.Equal(t, "1", doAll(t, target, "GET "+key).Str)
	}
}

func TestBackupOfManagedServicesGivesAdvice(t *testing.T) {
	t.Parallel()
	redis72, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	standalone := testserver.Start(t, redis72, testserver.Options{})
	cluster := testserver.StartCluster(t, redis72, 1)[0]
	for _, service := range managed.Services() {
		for source, offered := range map[*testserver.Server]bool{standalone: service.Standalone, cluster: service.Cluster} {
			if !offered {
				continue
			}
			addRestrictedUser(t, source, service.Rules()...)
			dir := t.TempDir()
			got := run(t, "backup", source.Addr, "--user", "u", "-a", "pw", "--to", dir)
			require.Equal(t, exitProblems, got.status, got)
			require.Equal(t, []string{
				"sync NEW_HOST:PORT --from " + source.Addr + " --from-user u --from-askpass --cutover", "restore NEW_HOST:PORT --from FILE",
			}, recommended(got.err), "%s: %v", service.Name, got)
			files, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Empty(t, files)
		}
	}
	target := testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, standalone, "SET a 1")
	addRestrictedUser(t, standalone, managed.Named("elasticache").Rules()...)
	runAdvisedSync(t, run(t, "backup", standalone.Addr, "--user", "u", "-a", "pw", "--to", t.TempDir()), "NEW_HOST:PORT", target.Addr)
	require.Equal(t, "1", doAll(t, target, "GET a").Str)
}

func TestImportWithoutTheMigrateCommand(t *testing.T) {
	t.Parallel()
	redis72, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	source := testserver.Start(t, redis72, testserver.Options{Args: []string{"--rename-command", "MIGRATE", ""}})
	target := testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, source, "SET a 1")
	got := run(t, "import", target.Addr, "--from", source.Addr, "--yes")
	require.Zero(t, got.status, got)
	require.Equal(t, "1", doAll(t, target, "GET a").Str)
}

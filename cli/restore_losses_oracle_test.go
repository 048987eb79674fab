//go:build oracle

package cli

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestDryRunWithTenants(t *testing.T) {
	t.Parallel()
	a, b, dir := startTenantSite(t), startTenantSite(t), t.TempDir()
	a.change("ADD jobs PASSWORD jobs-password-0123456789", "ADD cache SHARDED PASSWORD cache-password-0123456789")
	a.in("jobs", 1, "SET a 1; SET b 1")
	a.in("cache", 0, "SETRANGE a 1500000 x; SET b 1")
	a.tool("call $0 CLUSTER CONFIG SET slowlog-max-len 7")
	a.tool("backup $0 --to " + dir)
	b.change("ADD other SHARDED PASSWORD other-password-0123456789")
	b.in("other", 0, "SET a other; SET c other")
	state := func() string { return fmt.Sprint(b.look().Shared().Version, b.tool("call $0 INFO keyspace")) }
	restore := "restore $0 --shared --delete-extra --from " + dir
	require.Equal(t, 4, dryThenReal(t, state, b.words(restore+" -a pw")...).Created)
	b.in("cache", 0, "DEL a; SET extra 1")
	require.Equal(t, 3, dryThenReal(t, state, b.words(restore+" -a pw --replace")...).Replaced)

	b.in("cache", 0, "DEL a")
	b.change("SET cache maxmemory 3mb maxmemory-policy allkeys-lru") // Each shard has a third.
	b.fails(restore+" --replace --dry-run", "does not fit: tenant cache")
	b.fails(restore+" --replace", "tenant cache")
}

func TestRestoreLossesOnRedis(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	testRestoreComparesRevivedKeys(t, bin)
	testRestoreIntoFullTarget(t, bin)
	testRestoreAfterStandaloneFailover(t, bin)

	source, n := startWithDebug(t, ourBinary(t), ""), startWithDebug(t, bin, "")
	doAll(t, source, "SET a 1; BF.ADD filter x; HSET h f v; HEXPIRE h 9999 FIELDS 1 f; SAVE")
	require.Equal(t, 1, dryThenReal(t, dataState(t, n), "restore", n.Addr, "--from", source.Dir).Created)
}

func TestRestoreIgnoresFullTenantWithoutSelectedKeys(t *testing.T) {
	t.Parallel()
	c, dir := startTenantSite(t), t.TempDir()
	c.change("ADD full maxmemory 1mb maxmemory-policy volatile-lru")
	c.in("full", 0, "SETRANGE large 2000000 x")
	c.in("default", 0, "SET a 1")
	c.tool("backup $0 --to " + dir)
	c.in("default", 0, "DEL a")
	c.tool("restore $0 --match a --from " + dir)
	require.Equal(t, "1", c.in("default", 0, "GET a"))
	c.in("full", 0, "DEL large")
	c.fails("restore $0 --match large --from "+dir, "tenant full is above its maxmemory")
}

package clustertest_test

import (
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/clustertest"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func await(t *testing.T, n *clustertest.Node, want string, command ...string) {
	t.Helper()
	poll.Contains(t, want, func() string { return fmt.Sprint(testserver.Do(n.Addr(), command...)) }, command)
}

func TestPartitionCutsSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{NodeTimeout: steadyTimeout, Directives: []string{"--cluster-require-full-coverage", "no"}})
	source, target := c.Owner("b"), c.Owner("c")
	await(t, source, "OK", "SET", "b", "1")
	c.Partition(target)
	require.Equal(t, "OK", say(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", say(target, "CLUSTER", "MYID")))
	await(t, source, "Can't connect to the target", "CLUSTER", "GETSLOTMIGRATIONS")
	host, port, err := net.SplitHostPort(target.Addr())
	require.NoError(t, err)
	await(t, source, "IOERR", "MIGRATE", host, port, "b", "0", "5000")
}

// The source is killed and the target fails over while slot 3300 is half migrated.
func TestOpenSlotSurvivesFailovers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Replicas: 1})
	source, target := c.Owner("b"), c.Owner("c")
	newSource, newTarget := c.ReplicaOf(source), c.ReplicaOf(target)
	get := func(n *clustertest.Node, mode, key string) string {
		conn, err := testserver.Dial(n.Addr())
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Do(mode)
		require.NoError(t, err)
		v, err := conn.Do("GET", key)
		require.NoError(t, err)
		return v.Str
	}
	await(t, source, "OK", "MSET", "{b}1", "moved", "{b}2", "left")
	require.Equal(t, "OK", say(target, "CLUSTER", "SETSLOT", "3300", "IMPORTING", say(source, "CLUSTER", "MYID")))
	require.Contains(t, say(newTarget, "CLUSTER", "NODES"), "[3300-<-")
	require.Equal(t, "OK", say(source, "CLUSTER", "SETSLOT", "3300", "MIGRATING", say(target, "CLUSTER", "MYID")))
	require.Contains(t, say(newSource, "CLUSTER", "NODES"), "[3300->-")
	host, port, err := net.SplitHostPort(target.Addr())
	require.NoError(t, err)
	await(t, source, "OK", "MIGRATE", host, port, "{b}1", "0", "30000")
	poll.Until(t, func() bool {
		return get(newSource, "READONLY", "{b}2") == "left" && get(newSource, "READONLY", "{b}1") == "ASK 3300 "+target.Addr()
	})
	require.Equal(t, "MOVED 3300 "+source.Addr(), get(newTarget, "ASKING", "{b}1"))

	newTarget.Failover()
	source.Kill()
	await(t, newSource, "ASK 3300 "+newTarget.Addr(), "GET", "{b}1")
	await(t, newSource, "left", "GET", "{b}2")
	poll.Equal(t, "moved", func() string { return get(newTarget, "ASKING", "{b}1") })
}

package clustertest_test

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/clustertest"
	"clusternode/internal/testserver"
)

func await(t *testing.T, n *clustertest.Node, want string, command ...string) {
	t.Helper()
	var reply string
	for end := time.Now().Add(time.Minute); !strings.Contains(reply, want); time.Sleep(10 * time.Millisecond) {
		require.True(t, time.Now().Before(end), "%v: got %s, want %s", command, reply, want)
		reply = fmt.Sprint(testserver.Do(n.Addr(), command...))
	}
}

func TestPartitionCutsSlotMigration(t *testing.T) {
	c := clustertest.Start(t, clustertest.Options{Directives: []string{"--cluster-require-full-coverage", "no"}})
	source, target := c.Owner("b"), c.Owner("c")
	await(t, source, "OK", "SET", "b", "1")
	c.Partition(target)
	require.Equal(t, "OK", say(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", say(target, "CLUSTER", "MYID")))
	await(t, source, "Can't connect to the target", "CLUSTER", "GETSLOTMIGRATIONS")
	host, port, err := net.SplitHostPort(target.Addr())
	require.NoError(t, err)
	await(t, source, "IOERR", "MIGRATE", host, port, "b", "0", "5000")
}

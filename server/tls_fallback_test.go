package server

import (
	"net"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// Atomic slot migration sends masterauth and a replication stream, so tls-replication
// encrypts it, as in Valkey. The target has no plain port.
func TestSlotMigrationUsesTLSWithEitherDirective(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, directive := range []string{"--tls-replication", "--tls-cluster"} {
		tc := newTLSCluster(t)
		a, b := portPair{"0", tc.freePorts().secure}, portPair{"0", tc.freePorts().secure}
		tc.start(a, directive, "yes")
		tc.start(b, directive, "yes")
		ac, bc := tc.dial(a, true), tc.dial(b, true)
		require.NoError(t, testserver.Form(testserver.Shards(1), ac.endpoint(), bc.endpoint()))
		require.Equal(t, "+OK", ac.do("SET", "a", "1"))
		target := string(bc.value("CLUSTER", "MYID").Str)
		poll.Equal(t, "+OK", func() string { return ac.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "15495", "15495", "NODE", target) }, "the migration to start")
		poll.Until(t, func() bool {
			require.NotContains(t, ac.do("CLUSTER", "GETSLOTMIGRATIONS"), "failed")
			return bc.do("GET", "a") == `$"1"`
		}, "the slot to move")
	}
}

func TestClosingTLSPortOpensNoPlainListener(t *testing.T) {
	t.Parallel()
	tc := newTLSCluster(t)
	ports := tc.freePorts()
	own, outer := portPair{"0", ports.secure}, portPair{"0", ports.plain}
	n := tc.start(own, "--cluster-listener", outer.secure, "announce", net.JoinHostPort("127.0.0.1", outer.secure))
	c := tc.dial(outer, true)
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "tls-port", "0"))
	plain := slices.ContainsFunc(n.s.net.listeners.All(), func(ln *listener) bool { return ln.Kind() == "tcp" })
	require.False(t, plain)
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "tls-port", own.secure))
	require.True(t, tc.dial(outer, true).answers())
}

//go:build integration && !race

package main_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestLocalWithFixedVoters(t *testing.T) {
	t.Parallel()
	port := freePorts(t, 3)
	args := []string{"local", "--port", strconv.Itoa(port), "--dir", t.TempDir(), "--primaries", "1", "--replicas", "2",
		"--cluster-voters", "3", "--cluster-node-timeout", "1000", "--cluster-durability", "sync"}
	start := func() *process {
		p := launch(t, nil, args...)
		p.prints("Ctrl-C stops")
		return p
	}
	requireVoters := func(p *process) {
		require.Contains(t, p.output(), "3 fixed voters")
		require.NotContains(t, p.output(), "not replaced automatically")
		for i := range 3 {
			require.Contains(t, dial(t, port+i).do("INFO", "cluster"), "cluster_voters_state:on")
		}
	}
	p := start()
	requireVoters(p)
	first := dial(t, port)
	require.Equal(t, "+OK", first.do("SET", "a", "1"))
	_, err := first.nc.Write([]byte("SHUTDOWN NOW\r\n"))
	require.NoError(t, err)
	p.prints(fmt.Sprintf("Node 127.0.0.1:%d has stopped", port))
	replicas, next := []int{port + 1, port + 2}, 0
	poll.Until(t, func() bool {
		next = 1 - next
		return dial(t, replicas[next]).do("SET", "{a}2", "2") == "+OK"
	}, "a replica is elected")
	p.stop()

	p = start()
	requireVoters(p)
	primary := dial(t, replicas[next])
	require.Equal(t, ":2", primary.do("EXISTS", "a", "{a}2"))
	require.Equal(t, "+OK", primary.do("CLUSTER", "VOTERS", "SET", "0"))
	p.stop()

	p = start() // The directive does not start the mode again.
	require.Contains(t, p.output(), "not replaced automatically")
	p.stop()
}

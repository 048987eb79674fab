package server

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// The owner's socket drops all packets, so the owner never sees the link end.
func TestSilentLinkEndsOnBothNodes(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	start := func(directives ...string) *testNode {
		return startNode(t, false, append(directives, "--io-threads", "1", "--cluster-node-timeout", "4000")...)
	}
	front, owner := startLinked(t, start)
	idle, blocked := front.dial(), front.dial()
	idle.talk("SET k v", "+OK")
	blocked.send("BLPOP", "jobs", "0")
	poll.Until(t, func() bool { return owner.s.clients.blocked.Load() == 1 })

	fd, _ := strconv.Atoi(regexp.MustCompile(` fd=(\d+)`).FindStringSubmatch(owner.admin("CLIENT", "LIST", "FLAGS", "L"))[1])
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	err := unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
	if err == unix.EPERM {
		t.Skip("this kernel needs privileges for a socket filter")
	}
	require.NoError(t, err)
	require.True(t, blocked.closed())
	idle.talk("GET k", `"v"`)
	poll.Until(t, func() bool { return owner.s.clients.blocked.Load() == 0 })
	idle.talk("RPUSH jobs a;LLEN jobs", ":1", ":1")
}

package server

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// TestBacklog: the length of the queue of a listening socket is what TCP_INFO
// calls sacked; also after the listener has moved.
func TestBacklog(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start("--tcp-backlog", "7", "--bind", "127.0.0.1")
		require.Equal(t, "+OK", n.dial().do("CONFIG", "SET", "port", freePort(t)))
		for _, ln := range n.s.net.listeners.All() {
			if ln.Network != "tcp" {
				continue
			}
			fd, err := ln.RawFD()
			require.NoError(t, err)
			info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
			require.NoError(t, err)
			require.EqualValues(t, 7, info.Sacked)
			return
		}
		require.Fail(t, "no TCP listener")
	})
}

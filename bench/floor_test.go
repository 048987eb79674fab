//go:build linux

package main

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestFloorAnswersOnlyCompleteRequests(t *testing.T) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	require.NoError(t, err)
	client, server := fds[0], fds[1]
	defer unix.Close(client)
	defer unix.Close(server)
	f := &floorServer{requestSize: 3, reply: []byte("ok"), input: make([]byte, 64), unanswered: make([]int, server+1)}
	for _, step := range [][2]string{{"aa", ""}, {"abbbc", "okok"}, {"cc", "ok"}} {
		sendAll(client, []byte(step[0]))
		f.receive(server)
		f.answer(server)
		got := make([]byte, 64)
		n, _ := unix.Read(client, got) // EAGAIN if there is no reply
		require.Equal(t, step[1], string(got[:max(n, 0)]))
	}
}

//go:build release

package compat

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// The first release applies the stream commands that are replicated as older ones, and never gets the others.
func TestReleaseGetsNoExtendedStreams(t *testing.T) {
	t.Parallel()
	primary := testserver.Start(t, current(t), testserver.Options{Args: []string{"--repl-diskless-sync-delay", "0"}})
	old := testserver.Start(t, firstRelease.binary(t), testserver.Options{})
	do(t, old, "REPLICAOF", "127.0.0.1", strconv.Itoa(primary.Port))
	poll.Equal(t, "up", func() string { return info(t, old, "master_link_status") }, "the link")
	for _, command := range []string{
		"XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v", "XADD s 4 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g a STREAMS s >",
		"XREADGROUP GROUP g b CLAIM 0 STREAMS s >", "XACKDEL s g ACKED IDS 1 2", "XDELEX s DELREF IDS 1 3", "XADD s DELREF MAXLEN 2 5 f v",
	} {
		do(t, primary, strings.Fields(command)...)
	}
	for _, command := range []string{"XADD s IDMP p i * f v", "XNACK s g FAIL IDS 1 4", "XTRIM s MAXLEN 0 ACKED"} {
		_, err := primary.Do(strings.Fields(command)...)
		require.ErrorContains(t, err, "does not support the stream features", command)
	}
	state := func(s *testserver.Server) string {
		return render(do(t, s, "XINFO", "STREAM", "s")) + render(do(t, s, "XPENDING", "s", "g"))
	}
	do(t, primary, "SET", "end", "1")
	poll.Equal(t, "1", func() string { return do(t, old, "GET", "end").Str }, "the replica")
	require.Equal(t, state(primary), state(old))
}

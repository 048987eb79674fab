//go:build release

package compat

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/jsoncases"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// Clients of 0.3.0 get other results for some JSON writes. Each version must still replay the other's exactly.
func TestJSONWritesReplayAcrossVersions(t *testing.T) {
	forEach(t, []release{thirdRelease}, func(t *testing.T, r release) {
		replayJSON(t, r.binary(t), current(t))
		replayJSON(t, current(t), r.binary(t))
	})
}

func replayJSON(t *testing.T, writer, reader testserver.Binary) {
	cases := jsoncases.First(5000)
	primary := testserver.Start(t, writer, testserver.Options{Dir: t.TempDir(), Args: []string{"--appendonly", "yes", "--repl-diskless-sync-delay", "0"}})
	replica := testserver.Start(t, reader, testserver.Options{})
	do(t, replica, "REPLICAOF", "127.0.0.1", strconv.Itoa(primary.Port))
	poll.Equal(t, "up", func() string { return info(t, replica, "master_link_status") }, "the link")

	conn, err := primary.Dial()
	require.NoError(t, err)
	defer conn.Close()
	readAll := []string{"JSON.MGET"}
	for _, c := range cases {
		for _, args := range [][]string{c.Create, c.Command} {
			_, err := conn.Do(args...) // the reply may be an error
			require.NoError(t, err)
		}
		readAll = append(readAll, c.Key)
	}
	readAll = append(readAll, "$")
	want := texts(do(t, primary, readAll...))
	do(t, primary, "SET", "end", "1")
	poll.Equal(t, "1", func() string { return do(t, replica, "EXISTS", "end").Str }, "the writes")
	require.NoError(t, primary.Stop(time.Minute))
	require.NoError(t, primary.RestartAs(reader))
	poll.Equal(t, "0", func() string { return info(t, primary, "loading") }, "the load")
	for _, s := range []*testserver.Server{replica, primary} {
		for i, got := range texts(do(t, s, readAll...)) {
			require.Equal(t, want[i], got, "%v", cases[i])
		}
	}
	require.Equal(t, "0", info(t, replica, "unexpected_error_replies"))
}

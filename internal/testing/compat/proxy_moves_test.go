//go:build release

package compat

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// A pinned database moves from a node of 0.3.0 to a current one and back.
func TestProxyKeepsCursorsAndScriptsAcrossReleases(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	port, err := testserver.FreePort()
	require.NoError(t, err)
	args := strings.Fields("--cluster-node-timeout 15000 --cluster-databases 2 --cluster-pinned-from 1")
	from := testserver.StartNodes(t, thirdRelease.binary(t), 1, args...)[0]
	to := testserver.StartNodes(t, ours, 1, append(args, "--proxy-port", strconv.Itoa(port))...)[0]
	require.NoError(t, testserver.Form(testserver.SplitAt(16383), from, to))
	c, err := testserver.Dial("127.0.0.1:" + strconv.Itoa(port))
	require.NoError(t, err)
	defer c.Close()
	ask := func(args ...string) testserver.Value {
		v, err := c.Do(args...)
		require.NoError(t, err)
		return v
	}
	ask("SELECT", "1")
	ask("EVAL", "for i = 1, 1000 do redis.call('SET', i, 1) redis.call('SADD', 's', 'm' .. i) end", "0")

	slot, sha := strconv.Itoa(int(slots.OfDatabase(1))), ""
	for _, result := range []string{"1", "2"} {
		sha = ask("SCRIPT", "LOAD", "return "+result).Str
		keys, members := ask("SCAN", "0", "COUNT", "500").Elems[0].Str, ask("SSCAN", "s", "0", "COUNT", "500").Elems[0].Str
		do(t, from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", nodeID(t, to))
		poll.Until(t, func() bool {
			finished := func(s *testserver.Server) bool {
				v, err := s.Do("CLUSTER", "GETSLOTMIGRATIONS")
				return err == nil && strconv.Itoa(strings.Count(v.String(), `"success"`)) == result
			}
			return finished(from) && finished(to)
		})
		ask("MULTI")
		ask("EVALSHA", sha, "0")
		ask("SCAN", keys, "COUNT", "2000")
		ask("SSCAN", "s", members, "COUNT", "2000")
		replies := ask("EXEC").Elems
		require.Equal(t, result, replies[0].Str)
		require.Equal(t, 1001, len(replies[1].Elems[1].Elems))
		require.Equal(t, 1000, len(replies[2].Elems[1].Elems))
		from, to = to, from
	}

	for _, s := range []*testserver.Server{from, to} {
		do(t, s, "ACL", "SETUSER", "runner", "on", "nopass", "~*", "+@all", "-eval", "-script")
		do(t, s, "ACL", "SETUSER", "author", "on", "nopass", "~*", "+@all", "-evalsha")
	}
	refusal := func(args ...string) string {
		require.NoError(t, c.SendRaw(testserver.AppendCommand(nil, args...)))
		v, err := c.Receive()
		require.NoError(t, err)
		return v.String()
	}
	ask("AUTH", "runner", "x")
	require.Contains(t, refusal("SCRIPT", "FLUSH"), "NOPERM")
	require.Equal(t, "*[:1]", do(t, to, "SCRIPT", "EXISTS", sha).String())
	require.Equal(t, "2", ask("EVALSHA", sha, "0").Str)
	ask("AUTH", "author", "x")
	require.Contains(t, refusal("EVALSHA", sha, "0"), "NOPERM")
	ask("SCRIPT", "FLUSH")
	require.Equal(t, "*[:0]", do(t, to, "SCRIPT", "EXISTS", sha).String())
}

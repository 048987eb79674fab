package server

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant/isolation"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/trait"
)

// TestTenantIsolation has a tenant run every command with the names and numbers of another tenant and of the default
// user. All that it must not learn contains the word "hidden".
func TestTenantIsolation(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--slowlog-log-slower-than", "0", "--slowlog-max-len", "100000", "--notify-keyspace-events", "KEA")
	number := tc.add("hidden", "SHARDED", "notify-keyspace-events", "KEA")
	tc.add("pinned", "notify-keyspace-events", "KEA")
	tc.add("sharded", "SHARDED", "notify-keyspace-events", "KEA")

	type victim struct {
		writer, listener, blocked *testClient
		sha                       string
	}
	var victims []victim
	shapes := []string{"", "k", "*", "0", "k 0", "k 0 -1", "k k", "k by * get *", "1 k", "everything", "user default", "type normal", "type pubsub",
		fmt.Sprint(number), fmt.Sprint("k ", number), fmt.Sprint("k k replace db ", number), fmt.Sprint("0 ", number)}
	for i, name := range []string{"hidden", "admin"} {
		v := victim{writer: tc.login(0, name), listener: tc.login(1, name), blocked: tc.login(1, name)}
		v.writer.talk("client setname hidden;set k hidden;set hidden hidden;watch k", "OK", "OK", "OK", "OK")
		v.sha = v.writer.value("SCRIPT", "LOAD", "return 'hidden'").Str
		id := v.blocked.id()
		shapes = append(shapes, id, "id "+id, "on bcast redirect "+v.listener.id(), v.sha, v.sha+" 0")
		v.listener.talk("hello 3;client tracking on bcast;subscribe hidden;ssubscribe k;psubscribe *", "", "OK", "", "", "")
		v.blocked.send("BLPOP", "0", "0")
		poll.Until(t, func() bool { return tc.nodes[0].s.clients.blocked.Load() == int64(i+1) }, "the blocked client")
		victims = append(victims, v)
	}

	admin := tc.admin(0)
	for _, listed := range admin.value("COMMAND", "LIST").Elems {
		words := strings.Split(listed.Str, "|")
		spec := tc.nodes[0].s.env.Table.Lookup([]byte(words[0]))
		if len(words) > 1 {
			spec = spec.Sub([]byte(words[1]))
		}
		refused := spec.Traits.Has(trait.NoTenants)
		require.NotEqual(t, refused, isolation.Allowed(spec), listed.Str)
		var requests strings.Builder
		for i, shape := range shapes {
			args := slices.Concat(words, strings.Fields(shape))
			for len(args) < max(spec.Arity, -spec.Arity) {
				args = append(args, "1")
			}
			if !spec.ArityOK(len(args)) || !spec.Traits.Has(trait.Scoped) && i > 8 { // large numbers would make large values
				continue
			}
			if !spec.Is(core.Blocking) && !strings.HasPrefix(spec.Name, "wait") {
				requests.WriteString(encode(args...))
			}
			requests.WriteString(encode(slices.Concat([]string{"EVAL", "return redis.pcall(unpack(ARGV))", "0"}, args)...))
			if !refused {
				requests.WriteString(encode("MULTI") + encode(args...) + encode("EXEC"))
			}
		}
		for node, name := range []string{"sharded", "pinned"} {
			c := tc.login(node, name)
			c.raw(requests.String() + encode("QUIT"))
			replies, err := io.ReadAll(c.in)
			c.nc.Close()
			if spec.Name != "quit" {
				require.NoError(t, err, listed.Str)
			}
			if words[0] != "command" { // the manual may have the word
				require.NotContains(t, string(replies), "hidden", listed.Str)
			}
			if refused {
				require.Regexp(t, `^(-.*\r\n)+\+OK\r\n$`, string(replies), listed.Str)
			}
		}
	}

	for _, v := range victims {
		v.writer.talk("multi;get k;exec;dbsize;evalsha "+v.sha+" 0;publish last message", "OK", "QUEUED", "hidden", ":2", "hidden", ":")
		v.listener.talk("", "last")
		v.writer.talk("rpush 0 job", ":1")
		v.blocked.talk("", "job")
	}
}

func TestTenantDoesNotDisturbItsNeighbor(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--cluster-link-sendbuf-limit", "32mb")
	tc.add("noisy", "SHARDED", "maxmemory", "1mb")
	tc.add("quiet", "SHARDED", "maxmemory-policy", "allkeys-lru")
	noisy, quiet, subscriber := tc.login(0, "noisy"), tc.login(0, "quiet"), tc.login(1, "quiet")

	const seed, draw = "math.randomseed(42) ", "return {math.random(1e9), math.random(1e9)}"
	seeded := noisy.do("EVAL", seed+draw, "0")
	require.Equal(t, seeded, quiet.do("EVAL", seed+draw, "0"))
	noisy.do("EVAL", seed, "0")
	require.NotEqual(t, seeded, quiet.do("EVAL", draw, "0"))
	tc.do(0, "EVAL", seed, "0")
	require.NotEqual(t, seeded, quiet.do("EVAL", draw, "0"))

	subscriber.talk("subscribe c", ":1")
	quiet.talk("publish c first", ":")
	subscriber.talk("", "first")
	tc.login(0, "noisy").do("EVAL", "local s = string.rep('x', 1e6) for i = 1, 50 do redis.call('publish', 'c', s) end", "0")
	quiet.talk("publish c second;set kept v", ":", "OK")
	subscriber.talk("", "second")

	tc.do(0, "CONFIG", "SET", "maxmemory", fmt.Sprint(tc.nodes[0].s.usedMemory()+8<<20))
	noisy.talk("setrange k 16000000 x", ":")
	noisy.talk("set k v", "OOM")
	quiet.talk("set more v;exists kept", "OK", ":1")
}

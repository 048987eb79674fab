package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKilledClientsGetNothingOfLaterCommands(t *testing.T) {
	for _, kill := range [][]string{{"CLIENT", "KILL", "USER", "victim"}, {"ACL", "DELUSER", "victim"}} {
		t.Run(kill[0], func(t *testing.T) {
			onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
				n := start("--repl-diskless-sync-delay", "0", "--user", "victim", "on", "nopass", "+@all", "~*", "&*")
				victim := func() *testClient {
					c := n.dial()
					require.Equal(t, "+OK", c.do("AUTH", "victim", "any"))
					return c
				}
				replica := &fakeReplica{testClient: victim()}
				replica.send("PSYNC", "?", "-1")
				replica.full()
				c := n.dial()
				c.do("SET", "first", "1")
				for replica.next() != "SET first 1" {
				}
				subscriber, monitor := victim(), victim()
				subscriber.do("SUBSCRIBE", "news")
				require.Equal(t, "+OK", monitor.do("MONITOR"))

				c.raw(encode("MULTI") + encode(kill...) + encode("PUBLISH", "news", "secret") +
					encode("SET", "secret", strings.Repeat("x", 200_000)) + encode("INFO", "replication", "memory") + encode("EXEC"))
				for range 5 {
					c.read()
				}
				replies := c.read()
				require.Regexp(t, `^\*\[:[13] :0 \+OK `, replies)
				require.Regexp(t, `connected_slaves:0\b`, replies)
				require.NotContains(t, replies, "slave0:")
				require.Regexp(t, `mem_clients_slaves:0\b`, replies)
				for _, killed := range []*testClient{replica.testClient, subscriber, monitor} {
					require.False(t, strings.Contains(killed.rest(), "secret"))
				}
			})
		})
	}
}

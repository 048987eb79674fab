package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// clientWithout returns a kind of client that may not run one command.
func clientWithout(name *string) *clientKind {
	return &clientKind{refusal: func(_ *conn, spec *core.Spec, _ [][]byte) string {
		if spec.Name == *name {
			return "ERR refused by the scope"
		}
		return ""
	}}
}

// TestEveryPathIsAdmitted checks that one new rule applies to every way in which a command can reach its handler.
func TestEveryPathIsAdmitted(t *testing.T) {
	t.Parallel()
	pop := encode("RPOP", "list")
	for name, path := range map[string]struct{ before, after string }{
		"alone":  {"", pop},
		"batch":  {"", encode("LLEN", "list") + pop + pop},
		"queued": {encode("MULTI"), pop + encode("EXEC")},
		"exec":   {encode("MULTI") + pop, encode("EXEC")},
		"script": {"", encode("EVAL", "return redis.call('rpop', 'list')", "0")},
	} {
		t.Run(name, func(t *testing.T) {
			out, refused := &memory{limit: 1 << 20, keep: true}, ""
			w, c := newConn(t, out)
			c.scope.clientKind = clientWithout(&refused)
			w.feed(c, []byte(encode("RPUSH", "list", "a")+path.before))
			refused = "rpop"
			w.feed(c, []byte(path.after+encode("LLEN", "list")))
			require.Regexp(t, `(?s)refused by the scope.*:1\r\n$`, string(out.sent))
		})
	}
	t.Run("unblocked", func(t *testing.T) {
		out, refused := &memory{limit: 1 << 20, keep: true}, ""
		w, writer := newConn(t, out)
		blocked := new(conn)
		w.s.initConn(blocked, new(memory), &listener{Network: "unix"}, "test:1", "test:0")
		blocked.scope.clientKind = clientWithout(&refused)
		w.feed(blocked, []byte(encode("BRPOP", "list", "0")))
		refused = "brpop"
		w.feed(writer, []byte(encode("RPUSH", "list", "a")+encode("LLEN", "list")))
		require.Equal(t, ":1\r\n:1\r\n", string(out.sent))
		require.Equal(t, "ERR refused by the scope", blocked.block.Load().failed)
	})
}

func TestApplierResolvesSubcommands(t *testing.T) {
	t.Parallel()
	startReplica := func(t *testing.T) (*testNode, *fakeLink) {
		n, p := startNode(t, false), newFakePrimary(t)
		n.follow(p)
		l := p.accept()
		l.handshake()
		l.full(0, dumpOf(t))
		l.ack(0)
		return n, l
	}
	t.Run("an unknown one in a transaction", func(t *testing.T) {
		n, l := startReplica(t)
		l.send(encode("MULTI") + encode("XGROUP", "FUTURE", "stream") + encode("EXEC"))
		poll.Until(t, func() bool { return n.s.repl.link.Diverged() != "" }, "the replica reports the command")
	})
	t.Run("a write that cannot be saved", func(t *testing.T) {
		n, l := startReplica(t)
		n.s.deny(denyDisk, true)
		l.send(encode("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM"))
		poll.Until(t, func() bool { return n.s.Err() != nil }, "the replica exits, as Redis does")
		require.ErrorContains(t, n.s.Err(), "unable to write command to disk")
	})
}

func TestTenantRulesApplyToBatchesAndUnblockedCommands(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--busy-reply-threshold", "1")
	tenant := tc.nodes[0].s.env.Tenants.Find(tc.add("app", "SHARDED", "script-time-limit", "60000"))
	c, other := tc.login(0, "app"), tc.login(0, "app")

	other.send("XREAD", "BLOCK", "0", "STREAMS", "stream", "0")
	poll.Until(t, func() bool { return tenant.Stats.Blocked.Load() == 1 }, "the blocked client")
	c.talk("XADD stream 1 field value", "1-0")
	other.talk("", "field")
	assert.Contains(t, tc.do(0, "INFO", "stats"), fmt.Sprintf("keyspace_hits:%d\\r", tenant.Stats.Hits.Load()))

	other.send("EVAL", endlessScript, "1", "locked")
	poll.Until(t, func() bool { return strings.HasPrefix(c.do("GET", "a"), "-BUSY") }, "the script is busy")
	c.raw(encode("GET", "a") + encode("GET", "b"))
	c.talk("", "-BUSY", "-BUSY")
	c.talk("SCRIPT KILL", "OK")
}

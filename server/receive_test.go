package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// longHash makes a hash whose payload is long, and returns that and its digest.
func longHash(c *testClient) (payload, digest string) {
	for i := range 30 {
		c.do("HSET", "long", "f"+strconv.Itoa(i), strings.Repeat("x", 50_000))
	}
	payload, err := strconv.Unquote(strings.TrimPrefix(c.do("DUMP", "long"), "$"))
	require.NoError(c.t, err)
	require.Greater(c.t, len(payload), longPayload)
	return payload, c.do("DEBUG", "DIGEST-VALUE", "long")
}

// TestRestoreOfLongPayloads: a value that is made while its payload comes is what a short one
// would be, and so are the errors.
func TestRestoreOfLongPayloads(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start("--rdbcompression", "no")
		c, other := n.dial(), n.dial()
		payload, digest := longHash(c)
		same := func(key string) { require.Equal(t, digest, other.do("DEBUG", "DIGEST-VALUE", key)) }
		c.do("CLIENT", "SETNAME", "mover")
		id := c.id()

		// What comes behind the command does not see the value, and neither does what has none.
		c.raw(encode("RESTORE", "a", "0", payload) + encode("PING") + encode("RESTORE", "b", "0", "") + encode("RESTORE", "c", "0", payload, "IDLETIME", "1000"))
		for _, want := range []string{"+OK", "+PONG", "-ERR DUMP payload version or checksum are wrong", "+OK"} {
			require.Equal(t, want, c.read())
		}
		same("a")
		same("c")
		require.Equal(t, `$"mover"`, c.do("CLIENT", "GETNAME"))
		require.Equal(t, id, c.id())
		require.NotEqual(t, ":0", c.do("OBJECT", "IDLETIME", "c"))

		require.Equal(t, "-BUSYKEY Target key name already exists.", c.do("RESTORE", "a", "0", payload))
		require.Equal(t, "-ERR syntax error", c.do("RESTORE", "d", "0", payload, "SOON"))
		require.Equal(t, "-ERR Invalid TTL value, must be >= 0", c.do("RESTORE", "d", "-1", payload))
		require.Equal(t, "-ERR DUMP payload version or checksum are wrong", c.do("RESTORE", "d", "0", payload[:len(payload)-1]+"x"))
		require.Equal(t, "+OK", c.do("RESTORE", "a", "100000", payload, "REPLACE"))
		require.Equal(t, ":1", c.do("PERSIST", "a"))
		same("a")
		require.Equal(t, "+OK", c.do("RESTORE", "a", "1", payload, "REPLACE", "ABSTTL"), "long ago")
		require.Equal(t, ":0", c.do("EXISTS", "a"))

		c.do("MULTI")
		require.Equal(t, "+QUEUED", c.do("RESTORE", "a", "0", payload))
		require.Equal(t, "*[+OK]", c.do("EXEC"))
		same("a")
		c.do("SELECT", "3")
		require.Equal(t, "+OK", c.do("RESTORE", "a", "0", payload))
		require.Equal(t, ":1", c.do("DBSIZE"))
	})
}

// TestRestoreInterrupted: whatever happens while a payload comes, the value is there afterwards or
// its memory is free.
func TestRestoreInterrupted(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start("--rdbcompression", "no")
		c, other := n.dial(), n.dial()
		payload, digest := longHash(c)
		command := encode("RESTORE", "a", "0", payload)
		c.do("DEL", "long")
		has := func(least, most int) {
			t.Helper()
			poll.Until(t, func() bool {
				n.s.ks.Collect()
				bytes := int(n.s.ks.Memory().EntryBytes)
				return bytes >= least && bytes <= most
			})
		}
		const little = 1000
		half := func() *testClient {
			has(0, little)
			c := n.dial()
			c.raw(command[:len(command)/2])
			has(len(payload)/3, len(payload))
			return c
		}

		half().nc.Close()
		has(0, little)

		for _, meanwhile := range []string{"FLUSHALL", "SWAPDB 0 1", "CLIENT PAUSE 50 WRITE"} {
			late := half()
			other.do("SET", "other", "1") // an empty database is not flushed
			other.do(strings.Fields(meanwhile)...)
			late.raw(command[len(command)/2:])
			require.Equal(t, "+OK", late.read(), meanwhile)
			require.Equal(t, digest, other.do("DEBUG", "DIGEST-VALUE", "a"))
			other.do("FLUSHALL")
		}
		has(0, little)
	})
}

// TestRestoreOfLongPayloadsForReplicas: they get the command with its payload, also those that
// came while it was on its way.
func TestRestoreOfLongPayloadsForReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start("--rdbcompression", "no")
		c := n.dial()
		payload, digest := longHash(c)
		command := encode("RESTORE", "a", "100000", payload, "REPLACE")
		c.raw(command[:len(command)/2])
		poll.Until(t, func() bool { return n.s.ks.Memory().EntryBytes > int64(len(payload)*5/4) })
		stream := n.listenToStream()
		c.raw(command[len(command)/2:])
		require.Equal(t, "+OK", c.read())
		check := func(effects []string) {
			last := effects[len(effects)-1]
			require.Regexp(t, `^RESTORE a \d+ `, last[:40])
			require.Regexp(t, ` REPLACE ABSTTL$`, last[len(last)-40:])
			got := strings.SplitN(strings.TrimSuffix(last, " REPLACE ABSTTL"), " ", 4)[3]
			require.Equal(t, "+OK", c.do("RESTORE", "copy", "0", got, "REPLACE"))
			require.Equal(t, digest, c.do("DEBUG", "DIGEST-VALUE", "copy"))
			stream()
		}
		check(stream())
		c.raw(command)
		require.Equal(t, "+OK", c.read())
		check(stream())
		c.do("SET", "b", "1")
		require.Equal(t, []string{"SET b 1"}, stream())
	})
}

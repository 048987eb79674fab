package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/migration/transfer"
)

// login creates a user without a password, and returns a connection of it.
func (n *testNode) login(name, rules string) *testClient {
	admin, c := n.dial(), n.dial()
	defer admin.nc.Close()
	admin.setUser(name, "reset on nopass "+rules)
	require.Equal(n.t, "+OK", c.do("AUTH", name, "any"))
	return c
}

func (c *testClient) setUser(name, rules string) {
	c.t.Helper()
	require.Equal(c.t, "+OK", c.do(append([]string{"ACL", "SETUSER", name}, strings.Fields(rules)...)...))
}

// sampleCall returns a call of the command with a valid arity and, if it takes keys, at least one.
func sampleCall(spec *core.Spec) []string {
	switch spec.FullName() {
	case "xread":
		return strings.Fields("xread streams 1 0")
	case "xreadgroup":
		return strings.Fields("xreadgroup group g c streams 1 0")
	}
	args := strings.Split(spec.FullName(), "|")
	for len(args) < max(spec.Arity, -spec.Arity) || runsScript(spec) && len(args) < 4 {
		args = append(args, "1")
	}
	return args
}

func namesKeys(spec *core.Spec) bool {
	return len(spec.Keys) > 0 && spec.Keys[0].Flags&core.KeyNotKey == 0
}

// TestACLCoversEveryCommandOnEveryPath denies each command by its name, and then by its keys.
func TestACLCoversEveryCommandOnEveryPath(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const relay = "return redis.pcall(unpack(ARGV))"
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--enable-module-command", "yes")
		admin, c := n.dial(), n.login("u", "")
		require.Equal(t, `$"lib"`, admin.do("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('relay', function(_, a) return redis.pcall(unpack(a)) end)"))
		denied := func(spec *core.Spec, rules, message, inExec string) {
			args := sampleCall(spec)
			admin.setUser("u", "+@all ~* &* "+rules)
			want := "-NOPERM " + message
			if spec.Name == "exec" {
				want = "-EXECABORT Transaction discarded because of: NOPERM " + message
			}
			require.Equal(t, want, c.do(args...), "alone: %s", args)
			c.raw(strings.Repeat(encode(args...), 3))
			for range 3 {
				require.Equal(t, want, c.read(), "pipelined: %s", args)
			}
			if !spec.Is(core.NoScript) {
				for _, caller := range [][]string{{"EVAL", relay, "0"}, {"FCALL", "relay", "0"}} {
					require.Equal(t, "-ERR ACL failure in script: "+message, c.do(slices.Concat(caller, args)...), "%s: %s", caller[0], args)
				}
				require.Equal(t, "(null $)", c.do(slices.Concat([]string{"EVAL", "return redis.acl_check_cmd(unpack(ARGV))", "0"}, args)...))
			}
			if spec.Is(core.Immediate | core.NoMulti) {
				return
			}
			require.Equal(t, "+OK", c.do("MULTI"))
			require.Equal(t, want, c.do(args...), "queueing: %s", args)
			require.Contains(t, c.do("EXEC"), "-EXECABORT")

			admin.setUser("u", "+@all ~* &*")
			require.Equal(t, "+OK", c.do("MULTI"))
			require.Equal(t, "+QUEUED", c.do(args...), args)
			admin.setUser("u", rules)
			require.Regexp(t, `^\*\[-NOPERM ACLs rules changed .* `+inExec+`\]$`, c.do("EXEC"), args)
		}
		for _, spec := range n.s.env.Table.Specs() {
			if spec.Is(core.NoAuth) || spec.Handler == nil {
				continue
			}
			denied(spec, "-"+spec.FullName(), "User u has no permissions to run the '"+spec.FullName()+"' command", "subcommand")
			if namesKeys(spec) {
				denied(spec, "resetkeys ~other", "No permissions to access a key", "keys")
			}
			if spec.Is(core.PubSub) && spec.Parent() == nil && !strings.Contains(spec.Name, "unsub") {
				denied(spec, "resetchannels &other", "No permissions to access a channel", "arguments")
			}
		}
		require.Equal(t, ":0", admin.do("DBSIZE"))
	})
}

func TestACLChecksClientsThatWake(t *testing.T) {
	const list, zset, stream = "RPUSH k a", "ZADD k 1 a", "XADD k * f v"
	calls := map[string][2]string{
		"blpop": {"k 0", list}, "brpop": {"k other 0", list}, "brpoplpush": {"k to 0", list}, "blmove": {"k to LEFT LEFT 0", list},
		"blmpop": {"0 1 k LEFT", list}, "bzpopmin": {"k 0", zset}, "bzpopmax": {"k 0", zset}, "bzmpop": {"0 1 k MIN", zset},
		"xread": {"BLOCK 0 STREAMS k $", stream}, "xreadgroup": {"GROUP g c BLOCK 0 STREAMS k >", stream},
	}
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		admin, c := n.dial(), n.login("u", "")
		for _, spec := range n.s.env.Table.Specs() {
			if !spec.Is(core.Blocking) || !namesKeys(spec) {
				continue
			}
			call, ok := calls[spec.Name]
			require.True(t, ok, "add a call of %s", spec.Name)
			for _, rule := range []string{"-" + spec.Name, "resetkeys"} {
				admin.setUser("u", "+@all ~* &*")
				admin.do("DEL", "k")
				if call[1] == stream {
					require.Equal(t, "+OK", admin.do("XGROUP", "CREATE", "k", "g", "$", "MKSTREAM"))
				}
				n.blocks(c, strings.Fields(spec.Name+" "+call[0])...)
				admin.setUser("u", rule)
				admin.do(strings.Fields(call[1])...)
				require.Contains(t, c.read(), "-NOPERM", spec.Name)
				require.Equal(t, ":1", admin.do("EXISTS", "k"))
				require.Contains(t, admin.do("ACL", "LOG", "1"), "cmd="+spec.Name+" user=u")
			}
		}
	})
}

func TestACLInBatches(t *testing.T) {
	m := &memory{limit: 1 << 30, keep: true}
	w, c := newConn(t, m)
	require.NoError(t, w.s.access.Users.SetUser("u", "on", "+get", "+set", "~a:*", "%R~?:r"))
	require.True(t, w.s.authenticateAs(c, "u"))
	w.feed(c, []byte(encode("SET", "a:1", "v")+encode("SET", "b:r", "v")+encode("GET", "b:r")+encode("GET", "a:1")))
	require.Equal(t, 4, w.batch.n)
	require.Equal(t, "+OK\r\n-NOPERM No permissions to access a key\r\n$-1\r\n$1\r\nv\r\n", string(m.sent))

	m.keep = false
	input := []byte(strings.Repeat(encode("SET", "a:1", "v")+encode("GET", "b:r"), 500))
	require.Less(t, testing.AllocsPerRun(20, func() { w.feed(c, input) }), 100.0, "allocations per 1,000 commands")

	require.NoError(t, w.s.access.Users.SetUser("off", "nopass"))
	require.False(t, w.s.authenticateAs(c, "off"))
	require.False(t, w.s.authenticateAs(c, "nobody"))
	require.Equal(t, "u", c.User)
}

func TestACLSortPatterns(t *testing.T) {
	n := startNode(t, false)
	c := n.login("u", "+@all ~list (+get ~*)")
	require.Equal(t, ":1", c.do("RPUSH", "list", "1"))
	require.Equal(t, `*[$"1"]`, c.do("SORT", "list", "BY", "nosort"))
	require.Contains(t, c.do("SORT", "list", "BY", "w*"), "BY option of SORT denied due to insufficient ACL")
	require.Contains(t, c.do("EVAL", "return redis.call('SORT_RO', 'list', 'GET', 'w*')", "0"), "GET option of SORT denied due to insufficient ACL")
	n.dial().setUser("u", "%R~*")
	require.Equal(t, "*[(null $)]", c.do("SORT", "list", "BY", "w*", "GET", "w*"))
}

func TestACLLongRestore(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--rdbcompression", "no")
		admin, c := n.dial(), n.login("u", "+restore ~mine")
		payload, _ := longHash(admin)
		require.Contains(t, c.do("RESTORE", "theirs", "0", payload), "-NOPERM")
		require.Equal(t, "+OK", c.do("RESTORE", "mine", "0", payload))
		require.Contains(t, c.do("RESTORE", "theirs", "0", payload), "-NOPERM", "the user stays when the connection leaves its loop")
		require.Equal(t, ":0", admin.do("EXISTS", "theirs"))
		require.Equal(t, ":1", admin.do("ACL", "DELUSER", "u"))
		require.True(t, c.closed())
	})
}

// TestACLAndReplication: the replica logs in as masteruser, and the stream and the AOF are exempt.
func TestACLAndReplication(t *testing.T) {
	primary, port := startPort(t, false, "--repl-diskless-sync-delay", "0")
	p := primary.dial()
	p.setUser("repl", "on >secret +psync +replconf +ping")
	p.setUser("default", "-psync")
	replica := startNode(t, false, "--masteruser", "repl", "--masterauth", "secret", "--appendonly", "yes")
	r := replica.login("admin", "+@all ~*")
	r.setUser("default", "reset")
	require.Equal(t, "+OK", r.do("REPLICAOF", "127.0.0.1", port))
	poll.Contains(t, "user=repl", func() string { return p.do("CLIENT", "LIST", "TYPE", "replica") })
	poll.Contains(t, "master_link_status:up", func() string { return r.infoText("replication") })
	p.do("EVAL", "redis.call('RPUSH', 'l', 1) redis.call('SET', 'w1', 1) redis.call('SORT', 'l', 'GET', 'w*', 'STORE', 'out')", "0")
	poll.Equal(t, `*[$"1"]`, func() string { return r.do("LRANGE", "out", "0", "-1") })
	require.Equal(t, "+OK", r.do("REPLICAOF", "NO", "ONE"))
	r.awaitRewrite()
	require.Equal(t, "+OK", r.do("SET", "late", "1"))
	require.Equal(t, "+OK", r.do("DEBUG", "LOADAOF"))
	require.Equal(t, ":2", r.do("EXISTS", "out", "late"))
}

func TestACLAndMigrate(t *testing.T) {
	target, port := startPort(t, false)
	target.dial().setUser("mover", "on >secret +select +restore %W~a")
	c := startNode(t, false).dial()
	c.do("MSET", "a", "1", "b", "2")
	migrate := func(key, password string) string {
		return c.do("MIGRATE", "127.0.0.1", port, key, "0", "60000", "AUTH2", "mover", password)
	}
	require.Equal(t, "+OK", migrate("a", "secret"))
	require.Contains(t, migrate("b", "secret"), "NOPERM")
	require.Equal(t, `$"2"`, c.do("GET", "b"))

	// Without KEYS, the empty string is a key like any other.
	c.do("SET", "", "3")
	target.dial().setUser("mover", "allkeys")
	c.setUser("default", "resetkeys ~a")
	require.Equal(t, "-NOPERM No permissions to access a key", migrate("", "secret"))
	c.setUser("default", "allkeys")
	require.Equal(t, "+OK", migrate("", "secret"))
	require.Equal(t, `$"3"`, target.dial().do("GET", ""))
}

// TestACLAndSlotMigration: keys tagged {b} are in slot 3300 of the first node.
func TestACLAndSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		source, target := nodes[0], nodes[1]
		a, b, targetID := source.dial(), target.dial(), target.s.bus.node.View().MyID()
		b.setUser("default", "off")
		require.Equal(t, "+OK", a.do("MSET", "{b}1", "v", "{b}2", "v"))
		migrate := func(rules string) *transfer.SlotMigration {
			b.setUser("mover", "reset on >secret "+rules)
			require.Equal(t, "+OK", a.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", targetID))
			jobs := source.s.slotMoves.Migrations()
			poll.Until(t, jobs[len(jobs)-1].Over)
			poll.Until(t, func() bool { return target.s.slotMoves.Stats().Imports == 0 })
			return jobs[len(jobs)-1]
		}
		require.Contains(t, migrationMessage(migrate("+@all ~*")), "NOAUTH")
		require.Equal(t, "+OK", a.do("CONFIG", "SET", "masteruser", "mover", "masterauth", "secret"))
		require.Contains(t, migrationMessage(migrate("+@write ~*")), "NOPERM")
		require.Contains(t, migrationMessage(migrate("+@all ~{b}1")), "NOPERM")
		require.Equal(t, ":2", a.do("EXISTS", "{b}1", "{b}2"))

		// The target does not rely on the source to notice that a key is missing.
		b.setUser("partial", "on nopass +@all")
		c := target.dial()
		require.Equal(t, "+OK", c.do("AUTH", "partial", "any"))
		require.Equal(t, "+OK", c.do("CLUSTER", "SYNCSLOTS", "ESTABLISH", source.s.bus.node.View().MyID(), "job", "3300", "3300"))
		require.Contains(t, c.do("SET", "{b}1", "v"), "-NOPERM")
		require.Contains(t, c.do("CLUSTER", "SYNCSLOTS", "FINISH", "1"), transfer.ImportEnded)
		c.nc.Close()
		poll.Until(t, func() bool {
			return target.s.slotMoves.Stats().Imports == 0 && target.s.slotMoves.holds.All.Load() == nil
		})

		require.Equal(t, "success", migrationState(migrate("+@all ~*")))
		poll.Equal(t, ":2", func() string { return b.do("EXISTS", "{b}1", "{b}2") })
	})
}

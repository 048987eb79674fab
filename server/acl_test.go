package server

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/listen"
	"clusternode/internal/redislog"
)

func writeTemp(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func contentOf(t *testing.T, path string) string {
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(b)
}

// startFromFile starts a node from a redis.conf.
func startFromFile(t *testing.T, conf string) (*testNode, error) {
	socket, cfg := filepath.Join(t.TempDir(), "s"), config.New()
	if _, err := cfg.Load([]string{conf, "--port", "0", "--unixsocket", socket, "--save", "", "--dir", t.TempDir()}, nil); err != nil {
		return nil, err
	}
	s, err := New(Options{Config: cfg, Log: redislog.New(redislog.Options{Level: redislog.Warning, Out: testWriter{t}})})
	if err != nil {
		return nil, err
	}
	s.Start()
	t.Cleanup(s.Close)
	return &testNode{t: t, s: s, path: socket}, nil
}

func TestACLOpenConnections(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		admin := n.dial()

		idle, blocked := n.login("u", "+@all ~*"), n.login("u", "+@all ~*")
		admin.setUser("u", "off")
		require.Equal(t, `$"u"`, idle.do("ACL", "WHOAMI"), "off affects only new logins")
		require.Contains(t, n.dial().do("HELLO", "3", "AUTH", "u", "any"), "-WRONGPASS")
		n.blocks(blocked, "BLPOP", "k", "0")
		require.Equal(t, ":1", admin.do("ACL", "DELUSER", "u"))
		require.Equal(t, ":1", admin.do("RPUSH", "k", "v"))
		require.True(t, idle.closed() && blocked.closed())
		require.Equal(t, ":1", admin.do("LLEN", "k"))

		self := n.login("self", "+@all")
		require.Equal(t, ":1", self.do("ACL", "DELUSER", "self"))
		require.True(t, self.closed())

		for _, subscribe := range []string{"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"} {
			loses, keeps := n.login("s", "+@all &*"), n.login("s", "+@all &*")
			loses.do(subscribe, "a")
			keeps.do(subscribe, "b")
			admin.setUser("s", "resetchannels (&b)")
			require.Equal(t, ":0", admin.do("PUBLISH", "a", "m"))
			require.Equal(t, ":0", admin.do("SPUBLISH", "a", "m"))
			require.True(t, loses.closed())
			require.Equal(t, "+RESET", keeps.do("RESET"))
			require.Equal(t, `$"default"`, keeps.do("ACL", "WHOAMI"))
			require.Equal(t, "+OK", keeps.do("SET", "x", "1"))
		}

		for _, revoke := range [][]string{{"ACL", "SETUSER", "s", "resetchannels"}, {"ACL", "DELUSER", "s"}} {
			switched := n.login("s", "+@all &*")
			switched.do("HELLO", "3")
			switched.do("SUBSCRIBE", "secret")
			require.Equal(t, "+OK", switched.do("AUTH", "default", "any"))
			admin.do(revoke...)
			require.True(t, switched.closed(), "a subscription ends with the permission of the user who made it")
		}

		renewed := n.login("s", "+@all &*")
		renewed.do("HELLO", "3")
		renewed.do("SUBSCRIBE", "secret")
		renewed.do("AUTH", "default", "any")
		renewed.do("UNSUBSCRIBE", "secret")
		renewed.do("SUBSCRIBE", "secret")
		admin.do("ACL", "DELUSER", "s")
		require.Equal(t, "+PONG", renewed.do("PING"))
		renewed.do("UNSUBSCRIBE", "secret")

		victim := n.login("v", "")
		require.Equal(t, ":1", admin.do("CLIENT", "KILL", "USER", "v"))
		require.True(t, victim.closed())

		admin.setUser("default", "off")
		require.Equal(t, "-NOAUTH Authentication required.", n.dial().do("PING"))
		require.Equal(t, "+RESET", admin.do("RESET"))
		require.Equal(t, "-NOAUTH Authentication required.", admin.do("PING"))
	})
}

// TestACLChangesDuringTraffic is meant for the race detector. No subscription may outlive its permission.
func TestACLChangesDuringTraffic(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		admin := n.dial()
		for range 30 {
			c := n.login("u", "+@all ~* &*")
			var sender sync.WaitGroup
			sender.Go(func() { // the server may close the connection
				_, _ = c.nc.Conn.Write([]byte(encode("KEYS", "*") + encode("EVAL", "redis.pcall('GET', 'k')", "0") + encode("SUBSCRIBE", "ch") + encode("PING")))
			})
			admin.setUser("u", "resetchannels resetkeys")
			sender.Wait()
			for line := ""; !strings.Contains(strings.ToLower(line), "pong"); {
				var err error
				if line, err = c.in.ReadString('\n'); err != nil {
					break
				}
			}
			require.Equal(t, ":0", admin.do("PUBLISH", "ch", "m"))
			c.nc.Close()
		}
	})
}

func TestACLFile(t *testing.T) {
	path := writeTemp(t, "users.acl", "user app on >one +get ~app:*\n")
	n := startNode(t, false, "--aclfile", path, "--requirepass", "root")
	admin, app := n.dial(), n.dial()
	require.Contains(t, admin.do("PING"), "-NOAUTH", "requirepass holds while the file has no default user")
	require.Equal(t, "+OK", admin.do("AUTH", "root"))
	require.Equal(t, "+OK", app.do("AUTH", "app", "one"))
	admin.setUser("extra", "on (+set ~x)")
	before := admin.do("ACL", "LIST")

	require.NoError(t, os.WriteFile(path, []byte("user new on\nuser app >two words\n"), 0o600))
	require.Equal(t, "-ERR "+path+":2: Syntax error. WARNING: ACL errors detected, no change to the previously active ACL rules was performed", admin.do("ACL", "LOAD"))
	require.Equal(t, before, admin.do("ACL", "LIST"))
	require.Equal(t, "(null $)", app.do("GET", "app:1"))
	_, err := startFromFile(t, writeTemp(t, "redis.conf", "aclfile "+config.Quote(path)))
	require.ErrorContains(t, err, path+":2: Syntax error")

	require.Equal(t, "+OK", admin.do("ACL", "SAVE"))
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode().Perm())
	admin.setUser("unsaved", "on")
	require.Equal(t, "+OK", admin.do("ACL", "LOAD"))
	require.Equal(t, before, admin.do("ACL", "LIST"))
	require.True(t, app.closed())

	require.NoError(t, os.RemoveAll(filepath.Dir(path)))
	require.Contains(t, admin.do("ACL", "LOAD"), "No such file or directory")
	require.Contains(t, admin.do("ACL", "SAVE"), "-ERR There was an error trying to save the ACLs")
	require.Equal(t, before, admin.do("ACL", "LIST"))
}

func TestACLUserLines(t *testing.T) {
	for _, line := range []string{
		"user default on nopass sanitize-payload ~* &* +@all",        // Redis 7.2 to 8.8
		"user default on nopass sanitize-payload ~* &* alldbs +@all", // Valkey 9.1
	} {
		included := writeTemp(t, "more.conf", "user shared on nopass +ping\n")
		conf := writeTemp(t, "redis.conf", "include "+config.Quote(included)+"\n"+line+"\nuser gone on\n")
		n, err := startFromFile(t, conf)
		require.NoError(t, err)
		c := n.dial()
		c.setUser("app", `on >secret ~"quoted' (+get %R~a)`)
		c.setUser("shared", "+echo")
		require.Equal(t, ":1", c.do("ACL", "DELUSER", "gone"))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "requirepass", "secret"))
		require.Equal(t, "+OK", c.do("CONFIG", "REWRITE"))

		restarted, err := startFromFile(t, conf)
		require.NoError(t, err)
		again := restarted.dial()
		require.Equal(t, "+OK", again.do("AUTH", "secret"))
		require.Equal(t, c.do("ACL", "LIST"), again.do("ACL", "LIST"))
	}
	for text, want := range map[string]string{"port 0\nuser a >top secret": "at line 2", "user a\nuser a >secret": "Duplicate user"} {
		_, err := startFromFile(t, writeTemp(t, "redis.conf", text))
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestACLAndRequirepass(t *testing.T) {
	conf := writeTemp(t, "redis.conf", "requirepass one\n")
	n, err := startFromFile(t, conf)
	require.NoError(t, err)
	c := n.dial()
	require.Equal(t, "+OK", c.do("AUTH", "one"))
	require.Equal(t, "+OK", c.do("CONFIG", "REWRITE"))
	require.NotContains(t, contentOf(t, conf), "\nuser ", "the previous release must still read the file")

	require.Equal(t, "+OK", c.do("CONFIG", "SET", "requirepass", ""))
	c.setUser("default", ">two")
	n.s.cfg.Hook("hz", func() error { return errtext.Wording("refused") })
	require.Contains(t, c.do("CONFIG", "SET", "requirepass", "three", "hz", "11"), "refused")
	require.Contains(t, n.dial().do("PING"), "-NOAUTH")
	require.Equal(t, "+OK", n.dial().do("AUTH", "two"))

	require.Equal(t, "+OK", c.do("CONFIG", "SET", "acl-pubsub-default", "allchannels"))
	c.setUser("new", "on")
	require.Contains(t, c.do("ACL", "LIST"), "user new on sanitize-payload &* -@all")
}

func TestACLKeepsSecrets(t *testing.T) {
	n := startNode(t, false, "--slowlog-log-slower-than", "0", "--acllog-max-len", "2")
	monitor, c := n.dial(), n.dial()
	require.Equal(t, "+OK", monitor.do("MONITOR"))
	c.setUser("u", "on >hunter2")
	c.do("ACL", "SETUSER", "u", ">hunter2", "broken")
	c.do("ACL", "DRYRUN", "u", "AUTH", "hunter2")
	for _, user := range []string{"a", "b", "u"} {
		require.Contains(t, c.do("HELLO", "2", "AUTH", user, "hunter2!"), "-WRONGPASS")
	}
	c.do("ECHO", "end")
	log := c.do("ACL", "LOG")
	require.Equal(t, 2, strings.Count(log, "entry-id"))
	seen := log + c.do("SLOWLOG", "GET", "100") + c.do("ACL", "LIST")
	for line := ""; !strings.Contains(line, `"end"`); seen += line {
		line = monitor.read()
	}
	require.NotContains(t, seen, "hunter2")
}

func TestACLAndProtectedMode(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	remote := netip.MustParseAddrPort("192.0.2.1:1234") // never dialed
	for rules, protected := range map[string]bool{"on nopass": true, "off nopass": true, "off resetpass": false, "on >secret": false} {
		c.setUser("default", rules)
		refusal, _ := n.s.turnAway(&listener{Network: "tcp"}, remote.Addr())
		if refusal == "" {
			n.s.counters.Clients.Add(-1)
		}
		require.Equal(t, protected, refusal == listen.ProtectedReply, rules)
		reply := httptest.NewRecorder()
		req := httptest.NewRequest("GET", "/healthz", nil)
		req.RemoteAddr = remote.String()
		n.s.net.page.ServeHTTP(reply, req)
		require.Equal(t, protected, reply.Code == http.StatusForbidden, rules)
	}
}

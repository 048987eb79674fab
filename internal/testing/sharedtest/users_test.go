//go:build integration

package sharedtest

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const (
	shareUsers = "CLUSTER CONFIG SET cluster-shared-users yes"
	wrongPass  = "WRONGPASS invalid username-password pair or user is disabled."
)

func (n *node) users() string {
	return strings.Join(client.ElementTexts(n.do("ACL USERS")), " ")
}

// login returns a connection of a user.
func (n *node) login(user, password string) func(string, ...string) string {
	n.t.Helper()
	c := n.session()
	require.Equal(n.t, "OK", c("AUTH", user, password))
	return c
}

// change runs a command that must succeed, and waits until the nodes have applied it.
func change(nodes []*node, on int, command string, more ...string) testserver.Value {
	nodes[on].t.Helper()
	v := nodes[on].do(command, more...)
	awaitCurrent(nodes[on].t, append([]*node{nodes[on]}, nodes...)...)
	return v
}

// inParallel sends a command to all nodes at once, and returns the replies.
func inParallel(nodes []*node, command string, more ...string) []string {
	replies := make([]string, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { replies[i] = n.reply(command, more...) })
	}
	all.Wait()
	return replies
}

func tempFile(t *testing.T, content string, mode os.FileMode) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), mode))
	return path
}

func contentOf(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func hashOf(password string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(password))) }

func TestUserCommands(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--loglevel debug", "--acl-pubsub-default allchannels", "")
	a, b, c := nodes[0], nodes[1], nodes[2]

	a.do("ACL SETUSER app on >plain-one ~* +@all resetchannels &news")
	b.do("ACL SETUSER app on >plain-other ~* +@all resetchannels &news")
	refusal := a.reply(shareUsers)
	require.Regexp(t, "'app' is missing on "+c.id+".*differs between", refusal)
	require.NotContains(t, refusal, hashOf("plain-one"))
	for _, n := range nodes {
		n.do("ACL SETUSER app reset on >plain-one ~* +@all resetchannels &news")
	}
	app := c.login("app", "plain-one")
	change(nodes, 0, shareUsers)

	change(nodes, 0, "ACL SETUSER quiet on nopass (+get)")
	change(nodes, 1, "ACL SETUSER loud on nopass +@all (+get)")
	require.Equal(t, a.do("ACL LIST"), b.do("ACL LIST"))
	require.Equal(t, "&*", client.FieldOf(a.do("ACL GETUSER loud"), "channels"))
	require.Equal(t, "", client.FieldOf(b.do("ACL GETUSER quiet"), "channels"))
	require.Equal(t, "app", app("ACL WHOAMI"))

	require.Equal(t, "ERR Error in ACL SETUSER modifier 'bad': Syntax error", a.reply("ACL SETUSER new on bad"))
	require.Equal(t, "ERR Usernames can't contain spaces or null characters", a.reply("ACL SETUSER", "a b"))
	require.Equal(t, "ERR The 'default' user cannot be removed", a.reply("ACL DELUSER app default"))
	multi := a.session()
	multi("MULTI")
	require.Equal(t, "QUEUED", multi("ACL SETUSER default on"))
	require.Equal(t, "ERR Command not allowed inside a transaction", multi("ACL DELUSER app"))
	require.Contains(t, multi("EXEC"), "EXECABORT")
	require.Contains(t, a.reply("EVAL", "return redis.call('ACL', 'DELUSER', 'app')", "0"), "not allowed from script")
	require.Equal(t, "app default loud quiet", c.users())

	// Clients send these to every node.
	for _, n := range nodes {
		n.do("ACL SETUSER app >plain-two >plain-three <plain-one (+get ~s)")
	}
	require.Equal(t, []string{"OK", "OK", "OK"}, inParallel(nodes, "ACL SETUSER app !"+hashOf("plain-three")))
	for _, n := range nodes {
		require.Contains(t, n.reply("ACL SETUSER app off <plain-one"), "does not exist")
		require.Equal(t, 1, strings.Count(strings.Join(client.ElementTexts(n.do("ACL LIST")), "\n"), "(~s "))
		require.Equal(t, wrongPass, n.reply("AUTH app plain-three"))
	}

	subscriber := b.login("app", "plain-two")
	subscriber("SUBSCRIBE news")
	change(nodes, 0, "ACL SETUSER app resetchannels")
	poll.Until(t, func() bool { return !strings.Contains(b.do("CLIENT LIST").Str, "user=app") }, "the subscriber to be closed")
	require.Equal(t, "app", app("ACL WHOAMI"))

	// masteruser is local, and a user that deletes itself gets the reply.
	a.do("CONFIG SET masteruser repl")
	a.do("ACL SETUSER repl on")
	require.NotContains(t, b.users(), "repl")
	self, err := a.Dial()
	require.NoError(t, err)
	defer self.Close()
	_, err = self.Do("AUTH", "app", "plain-two")
	require.NoError(t, err)
	deleted, err := self.Do("ACL", "DELUSER", "app", "repl", "app", "unknown")
	require.NoError(t, err)
	require.Equal(t, "2", deleted.Str)
	_, err = self.Do("PING")
	require.Error(t, err)
	awaitCurrent(t, nodes...)
	require.Empty(t, app("PING"))

	for _, n := range nodes {
		files, err := filepath.Glob(filepath.Join(n.Dir, "*"))
		require.NoError(t, err)
		for _, file := range files {
			content, _ := os.ReadFile(file) // a temporary file may be gone
			require.NotContains(t, string(content), "plain-", file)
		}
	}

	change(nodes, 2, "CONFIG SET cluster-shared-users no")
	require.Equal(t, "0", a.status("users"))
	a.do("ACL DELUSER loud")
	require.Equal(t, "default quiet", a.users())
	require.Equal(t, "default loud quiet", b.users())
}

func TestUserDeletedWhileNodeIsDown(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	port, err := testserver.FreePorts(2)
	require.NoError(t, err)
	nodes := form(t, "", "", fmt.Sprintf("--user admin on >pw +@all --dashboard-port %d --tls-port %d --tls-auth-clients-user cn %s", port, port+1, strings.Join(files.Args(), " ")))
	a, b, c := nodes[0], nodes[1], nodes[2]
	dashboard := func(user string) int {
		req, err := http.NewRequest("GET", "https://127.0.0.1:"+strconv.Itoa(port)+"/api/v1/session", nil)
		require.NoError(t, err)
		req.SetBasicAuth(user, "pw")
		req.Close = true
		reply, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: files.ClientConfig()}}).Do(req)
		require.NoError(t, err)
		reply.Body.Close()
		return reply.StatusCode
	}
	withCertificate := func(user string) (whoami func() string) {
		pair, err := files.CA.Issue(certgen.Request{CommonName: user})
		require.NoError(t, err)
		nc, err := tls.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port+1), files.CA.ClientConfig(pair.TLS))
		require.NoError(t, err)
		t.Cleanup(func() { nc.Close() })
		return func() string {
			_, err := nc.Write([]byte("ACL WHOAMI\r\n"))
			require.NoError(t, err)
			reply := make([]byte, 1024)
			n, err := nc.Read(reply)
			require.NoError(t, err)
			return string(reply[:n])
		}
	}
	awaitSaved := func(n *node) {
		poll.Until(t, func() bool {
			content, _ := os.ReadFile(filepath.Join(n.Dir, "nodes.conf.shared")) // it may not exist yet
			return strings.Contains(string(content), "user kept")
		}, "the state to be saved")
	}
	change(nodes, 0, shareUsers)
	change(nodes, 0, "ACL SETUSER gone on >pw +@all")
	change(nodes, 0, "ACL SETUSER kept on >pw +@all")
	require.Equal(t, http.StatusOK, dashboard("gone"))
	awaitSaved(c)

	c.Crash()
	require.Equal(t, "1", a.do("ACL DELUSER gone").Str)
	a.Crash()
	b.Crash()
	c.restart()
	for _, command := range []string{"AUTH gone pw", "AUTH kept pw", "HELLO 3 AUTH gone pw", "AUTH unknown pw"} {
		require.Regexp(t, "^LOADING ", c.reply(command), command)
	}
	require.Equal(t, http.StatusUnauthorized, dashboard("gone"))
	gone, kept := withCertificate("gone"), withCertificate("kept")
	require.Contains(t, gone(), "-LOADING ")
	require.Contains(t, kept(), "-LOADING ")
	require.Equal(t, "OK", c.login("admin", "pw")("ACL SETUSER admin >second"))
	require.Equal(t, wrongPass, c.reply("AUTH admin wrong"))

	a.restart()
	poll.Until(t, func() bool {
		reply := c.reply("AUTH gone pw")
		require.NotEqual(t, "OK", reply)
		return reply == wrongPass
	}, "the confirmation")
	c.login("kept", "pw")
	require.Contains(t, kept(), "kept")
	require.Contains(t, gone(), "default")

	// A reset does not unlock users that were never confirmed.
	d := start(t, sharable)
	b.restart()
	a.meet(d)
	awaitCurrent(t, a, d)
	awaitSaved(d)
	for _, n := range nodes {
		n.Crash()
	}
	d.restart()
	require.Equal(t, "default kept", d.users())
	d.do("CLUSTER RESET HARD")
	poll.Until(t, func() bool { return d.reply("AUTH kept pw") == wrongPass }, "the reset")
}

func TestTurningOffKeepsNoDeletedUser(t *testing.T) {
	t.Parallel()
	nodes := form(t, "", "", "")
	a, c := nodes[0], start(t, sharable+"--enable-debug-command yes")
	require.NoError(t, testserver.Join(nodes, c))
	nodes = append(nodes, c)
	change(nodes, 0, shareUsers)
	change(nodes, 0, "ACL SETUSER gone on >pw")
	change(nodes, 0, "ACL SETUSER kept on >pw")
	c.do("DEBUG DROP-CLUSTER-PACKET-FILTER -2")
	a.do("ACL DELUSER gone")
	a.do("CLUSTER CONFIG SET cluster-shared-users no")
	c.login("gone", "pw") // a node that is cut off keeps its users
	c.do("DEBUG DROP-CLUSTER-PACKET-FILTER -1")
	awaitCurrent(t, nodes...)
	require.Equal(t, "default kept", a.users())
	require.Equal(t, wrongPass, c.reply("AUTH gone pw"))
}

func TestAdopt(t *testing.T) {
	t.Parallel()
	const lines = "# users\nuser app on >old +@all\nuser odd on\n"
	writable, readOnly := tempFile(t, lines, 0o600), tempFile(t, lines, 0o400)
	nodes := form(t, "--aclfile "+writable, "--aclfile "+readOnly, "--user app on >old +@all --user odd off")
	a, b, c := nodes[0], nodes[1], nodes[2]
	require.Contains(t, a.reply("CLUSTER SHARED ADOPT app"), "not shared")
	change(nodes, 0, shareUsers)
	require.Equal(t, "0", a.status("users"))
	require.Contains(t, a.reply("CLUSTER SHARED ADOPT app odd"), "'odd' differs between")
	require.Contains(t, a.reply("CLUSTER SHARED ADOPT nobody"), "'nobody' is missing")
	require.Contains(t, a.reply("CLUSTER SHARED ADOPT default"), "cannot be shared")

	app := b.login("app", "old")
	change(nodes, 2, "CLUSTER SHARED ADOPT app")
	change(nodes, 1, "CLUSTER SHARED ADOPT app")
	require.Equal(t, "app", app("ACL WHOAMI"))
	require.Equal(t, "# users\nuser odd on\n", contentOf(t, writable))
	require.Empty(t, a.problems())
	require.Contains(t, b.problems(), "'app' of its aclfile")
	require.Contains(t, c.problems(), "'app' of its files")
	require.Contains(t, b.reply("ACL LOAD"), "'app' belongs to the cluster")
	a.do("ACL SAVE")
	require.NotContains(t, contentOf(t, writable), "app")
	a.do("ACL LOAD")
	a.login("app", "old")

	change(nodes, 0, "ACL DELUSER app")
	require.Empty(t, app("PING"))
	require.Contains(t, b.reply("ACL LOAD"), "'app' belongs to the cluster")
	b.restart()
	poll.Until(t, func() bool {
		reply := b.reply("AUTH app old")
		require.NotEqual(t, "OK", reply)
		return reply == wrongPass
	}, "the confirmation")
	require.NoError(t, os.Chmod(readOnly, 0o600))
	poll.Until(t, func() bool { return !strings.Contains(contentOf(t, readOnly), "app") && b.problems() == "" }, "the file to be corrected")

	// A node's own masteruser wins over a shared user.
	d := start(t, sharable+"--masteruser repl --user repl on >own --user app on >old +@all")
	change(nodes, 0, "ACL SETUSER repl on >shared")
	early := d.login("app", "old")
	a.meet(d)
	awaitCurrent(t, a, d)
	require.Empty(t, early("PING"))
	d.login("repl", "own")
	require.Contains(t, d.problems(), "shared user 'repl'")
}

func TestFileCannotBringBackADeletedUser(t *testing.T) {
	t.Parallel()
	nodes := form(t, "", "", "--user clash on nopass +@all --user own on nopass +@all")
	a, b, c := nodes[0], nodes[1], nodes[2]
	change(nodes, 0, shareUsers)
	change(nodes, 0, "ACL SETUSER", "", "on", ">pw")
	b.login("", "pw")

	before := a.status("version")
	a.do("ACL SETUSER clash on >pw")
	poll.Until(t, func() bool {
		n, _ := strconv.Atoi(before)
		return c.status("applied-version") == strconv.Itoa(n+2)
	}, "the name to be reserved")
	change(nodes, 0, "ACL DELUSER clash")
	c.restart()
	awaitCurrent(t, c, a)
	require.Equal(t, wrongPass, c.reply("AUTH clash any"))

	// Without its file, the node cannot tell reserved names from others.
	for _, n := range nodes {
		n.Crash()
	}
	require.NoError(t, os.Remove(filepath.Join(c.Dir, "nodes.conf.shared")))
	c.restart()
	require.Contains(t, c.reply("AUTH clash any"), "LOADING")
	a.restart()
	b.restart()
	awaitCurrent(t, a, c)
	require.Equal(t, wrongPass, c.reply("AUTH clash any"))
	c.login("own", "any")
}

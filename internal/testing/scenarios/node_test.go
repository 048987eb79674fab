//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// patience is the limit of everything awaited. Nothing is late on a busy machine; what never comes fails. $PATIENCE shortens it
// while a story is being written.
var patience = func() time.Duration {
	if d, err := time.ParseDuration(os.Getenv("PATIENCE")); err == nil {
		return d
	}
	return 2 * time.Minute
}()

// node is a server process of a story.
type node struct {
	*testserver.Server
	t        *testing.T
	password string // what requirepass was set to
}

// directives make real servers as quick as their timers allow and open DEBUG.
var directives = []string{"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0", "--hz", "100"}

// start starts a node. A password among the directives is used by everything that talks to the node.
func start(t *testing.T, bin testserver.Binary, args ...string) *node {
	args = append(append([]string{}, directives...), args...)
	n := &node{t: t, Server: testserver.Start(t, bin, testserver.Options{Args: args})}
	for i, a := range args {
		if a == "--requirepass" {
			n.password = args[i+1]
		}
	}
	return n
}

// port is the node's port as an argument.
func (n *node) port() string { return strconv.Itoa(n.Port) }

// dial opens a connection, authenticated.
func (n *node) dial() (*testserver.Conn, error) {
	c, err := testserver.Dial(n.Addr)
	if err != nil || n.password == "" {
		return c, err
	}
	if v, err := c.Do("AUTH", n.password); err != nil || v.IsError() {
		c.Close()
		return nil, fmt.Errorf("AUTH: %s %w", v.Str, err)
	}
	return c, nil
}

// conn is dial for the length of the story.
func (n *node) conn() *testserver.Conn {
	n.t.Helper()
	c, err := n.dial()
	require.NoError(n.t, err)
	n.t.Cleanup(func() { _ = c.Close() })
	return c
}

// ask sends one command on a connection of its own.
func (n *node) ask(args ...string) (testserver.Value, error) {
	c, err := n.dial()
	if err != nil {
		return testserver.Value{}, err
	}
	defer c.Close()
	c.Timeout = 2 * time.Minute
	return c.Do(args...)
}

// do is ask where an error reply ends the story.
func (n *node) do(args ...string) testserver.Value {
	n.t.Helper()
	v, err := n.ask(args...)
	require.NoError(n.t, err, "%s: %q", n.Binary.Name, args)
	require.False(n.t, v.IsError(), "%s: %q: %s", n.Binary.Name, args, v.Str)
	return v
}

// save runs SAVE, which a primary refuses until the snapshot for a replica has ended.
func (n *node) save() {
	n.t.Helper()
	var reply string
	n.until("the end of the background save", func() bool {
		reply = n.text("SAVE")
		return reply != "ERR Background save already in progress"
	})
	require.Equal(n.t, "OK", reply, n.Binary.Name)
}

// text is the reply's text, an error's too.
func (n *node) text(args ...string) string {
	n.t.Helper()
	v, err := n.ask(args...)
	require.NoError(n.t, err, "%s: %q", n.Binary.Name, args)
	return v.Str
}

// number is do for replies that are numbers.
func (n *node) number(args ...string) int64 {
	n.t.Helper()
	i, err := strconv.ParseInt(n.do(args...).Str, 10, 64)
	require.NoError(n.t, err, "%q", args)
	return i
}

// cli runs a real redis-cli and returns what it printed, without the newline at the end.
func (n *node) cli(args ...string) string {
	n.t.Helper()
	out, err := n.runCli(args...)
	require.NoError(n.t, err, "redis-cli %q: %s", args, out)
	return out
}

// cliWhatever is cli for runs that may fail.
func (n *node) cliWhatever(args ...string) string {
	n.t.Helper()
	out, _ := n.runCli(args...)
	return out
}

func (n *node) runCli(args ...string) (string, error) {
	n.t.Helper()
	tools := testserver.Tools("redis-cli")
	require.NotEmpty(n.t, tools, "redis-cli neither in $ORACLES nor in PATH")
	cmd := exec.Command(tools[0], append([]string{"-p", n.port()}, args...)...)
	if n.password != "" {
		cmd.Env = append(os.Environ(), "REDISCLI_AUTH="+n.password)
	}
	cmd.Stdin = strings.NewReader("yes\nyes\n") // --cluster-yes does not answer every question
	out, err := cmd.CombinedOutput()
	return strings.TrimRight(string(out), "\n"), err
}

// info is a field of INFO, "" where there is none or nobody answers.
func (n *node) info(field string) string {
	v, err := n.ask("INFO")
	if err != nil {
		return ""
	}
	for line := range strings.Lines(v.Str) {
		if name, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok && name == field {
			return value
		}
	}
	return ""
}

// infoNumber is a field that is a number; -1 where there is none.
func (n *node) infoNumber(field string) int64 {
	i, err := strconv.ParseInt(n.info(field), 10, 64)
	if err != nil {
		return -1
	}
	return i
}

// await waits until a field of INFO has the value.
func (n *node) await(field, want string) {
	n.t.Helper()
	n.until(fmt.Sprintf("%s:%s", field, want), func() bool { return n.info(field) == want })
}

// until waits for a condition; when it never comes, the story ends with what the node says of itself.
func (n *node) until(what string, holds func() bool) {
	n.t.Helper()
	for range poll.Within(patience) {
		if holds() {
			return
		}
	}
	v, err := n.ask("INFO", "replication")
	n.t.Fatalf("%s on port %d: no %s within %s\n%v %s", n.Binary.Name, n.Port, what, patience, err, v.Str)
}

// untilQuietly is until for a node that cannot answer.
func (n *node) untilQuietly(what string, holds func() bool) {
	n.t.Helper()
	poll.Within(patience).Until(n.t, holds, "%s on port %d: %s", n.Binary.Name, n.Port, what)
}

// eventually says whether the condition comes to hold.

// logs waits until the log holds the text.
func (n *node) logs(text string) {
	n.t.Helper()
	n.until("line in the log: "+text, func() bool { return strings.Contains(n.Log(), text) })
}

// digest is DEBUG DIGEST, one number for everything that the node holds.
func (n *node) digest() string {
	n.t.Helper()
	return n.do("DEBUG", "DIGEST").Str
}

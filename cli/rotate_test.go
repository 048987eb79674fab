package cli

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// Every password and secret of these tests contains "hunter", which no output may show.
const (
	oldValue   = "hunter-old"
	newValue   = `hunter "new" #\ é`
	oldSecrets = "requirepass hunter-old\nmasterauth hunter-old\ncluster-secret hunter-old\n"
)

// rotating is a primary and a replica whose configuration files include secrets.conf.
type rotating struct {
	*testing.T
	nodes []*testserver.Server
}

func startRotating(t *testing.T, secrets, users string) rotating {
	g := rotating{T: t}
	for range 2 {
		dir := t.TempDir()
		main := "bind 127.0.0.1\nsave \"\"\ncluster-enabled yes\nrepl-diskless-sync-delay 0\nmasterauth overridden\ninclude secrets.conf\n"
		for name, text := range map[string]string{"main.conf": main, "secrets.conf": secrets, "users.acl": users} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		g.nodes = append(g.nodes, testserver.Start(t, ourBinary(t), testserver.Options{Dir: dir, Verb: filepath.Join(dir, "main.conf")}))
	}
	primary, replica := g.login(0, g.passwords(0)[0]), g.login(1, g.passwords(1)[0])
	defer primary.Close()
	defer replica.Close()
	require.NoError(t, testserver.Form(testserver.Shards(1), primary, replica))
	require.NoError(t, testserver.Replicate(replica, primary))
	return g
}

// login returns nil if a node refuses the password.
func (g rotating) login(i int, password string) *client.Conn {
	c, _ := client.DialOnce(g.Context(), g.nodes[i].Addr, client.Credentials{Password: password})
	return c
}

func (g rotating) passwords(i int) (accepted []string) {
	for _, password := range []string{oldValue, newValue} {
		if c := g.login(i, password); c != nil {
			c.Close()
			accepted = append(accepted, password)
		}
	}
	return accepted
}

// ask returns a text reply, or the last element of an array.
func (g rotating) ask(i int, args ...string) string {
	accepted := g.passwords(i)
	require.NotEmpty(g, accepted)
	c := g.login(i, accepted[0])
	defer c.Close()
	reply, err := c.Do(args...)
	require.NoError(g, err)
	if n := len(reply.Elems); n > 0 {
		return reply.Elems[n-1].Str
	}
	return reply.Str
}

func (g rotating) await(i int, want string, args ...string) {
	poll.Contains(g, want, func() string { return g.ask(i, args...) }, args)
}

// restartReplica returns when the replica has logged in to its primary again.
func (g rotating) restartReplica() {
	g.nodes[1].Crash()
	require.NoError(g, g.nodes[1].Restart())
	g.await(1, "master_link_status:up", "INFO", "replication")
	g.requireCompatible()
}

func (g rotating) secrets(i int) []string {
	accepted := []string{g.ask(i, "CONFIG", "GET", "cluster-secret")}
	if alternate := g.ask(i, "CONFIG", "GET", "cluster-secret-alternate"); alternate != "" {
		accepted = append(accepted, alternate)
	}
	if g.ask(i, "CONFIG", "GET", "cluster-secret-optional") == "yes" {
		accepted = append(accepted, "")
	}
	return accepted
}

// requireCompatible checks that each node accepts what the other one sends.
func (g rotating) requireCompatible() {
	for i := range g.nodes {
		require.Contains(g, g.secrets(1-i), g.secrets(i)[0])
		if g.ask(i, "CONFIG", "GET", "masteruser") == "" {
			require.Contains(g, g.passwords(1-i), g.ask(i, "CONFIG", "GET", "masterauth"))
		}
	}
}

func (g rotating) requireRotated() {
	for i := range g.nodes {
		require.Equal(g, []string{newValue}, g.passwords(i))
		require.Equal(g, []string{newValue}, g.secrets(i))
	}
}

// rotate always has the old password in REDISCLI_AUTH.
func (g rotating) rotate(f fault, value, line string) ran {
	env := map[string]string{"REDISCLI_AUTH": oldValue, "CLUSTERNODE_NEW_PASSWORD": value, "CLUSTERNODE_NEW_SECRET": value}
	got := runFaulty(g.T, f, Streams{Getenv: func(name string) string { return env[name] }}, append(strings.Fields(line), g.nodes[0].Addr)...)
	require.NotRegexp(g, "hunter|[0-9a-f]{64}", got.out+got.err)
	return got
}

func (g rotating) must(value, line string) string {
	got := g.rotate(nil, value, line)
	require.Zero(g, got.status, "%s: %v", line, got)
	return got.out
}

func (g rotating) refused(value, line, reason string) {
	got := g.rotate(nil, value, line)
	require.Equal(g, exitProblems, got.status, "%s: %v", line, got)
	require.Contains(g, got.err, reason)
}

var rotationRuns = []string{"rotate-secret", "rotate-secret --finish", "rotate-password", "rotate-password --finish"}

// failChange makes the nth command that changes or saves something fail on one node.
func failChange(node *testserver.Server, nth int64) fault {
	var count atomic.Int64
	return func(c *faultyConn, batch [][]string) [][]string {
		switch strings.Join(batch[0][:min(2, len(batch[0]))], " ") {
		case "CONFIG SET", "CONFIG REWRITE", "ACL SETUSER", "ACL SAVE":
			if c.RemoteAddr().String() == node.Addr && count.Add(1) == nth {
				return [][]string{{"INJECTED"}}
			}
		}
		return batch
	}
}

func TestRotateWithRefusals(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := startRotating(t, oldSecrets, "")
	g.nodes[1].Crash()
	for _, line := range rotationRuns {
		g.refused(newValue, line, "would be locked out")
	}
	g.restartReplica()
	for _, name := range []string{"rotate-secret", "rotate-password"} {
		require.Contains(t, g.rotate(failChange(g.nodes[1], 1), newValue, name).err, "add --no-save")
		g.refused(newValue, name+" --finish", g.nodes[0].Addr)
		g.must(newValue, name)
		g.refused("hunter-typo", name+" --finish", "without --finish")
	}
	g.refused("hunter-third", "rotate-secret", "another rotation has not finished")
	g.refused(oldValue, "rotate-password --finish", "add --force")
	g.must(oldValue, "rotate-password --finish --force")
	require.Equal(t, []string{oldValue}, g.passwords(1))

	file := filepath.Join(t.TempDir(), "new")
	require.NoError(t, os.WriteFile(file, []byte("\ufeff"+newValue+"\r\n"), 0o600))
	for _, line := range rotationRuns[1:3] {
		g.must("hunter-unused", line+" --new-file "+file)
	}
	got := runWith(t, oldValue+"\n"+newValue+"\nno\n", nil, "rotate-password", g.nodes[0].Addr, "--askpass", "--new-file", "-", "--finish")
	require.Contains(t, got.err, "the answer was not yes")
	require.Len(t, g.passwords(0), 2)
	got = g.rotate(oncePerKind(loseReply), newValue, "rotate-password --finish")
	require.Zero(t, got.status, got)
	g.must(newValue, "rotate-password") // It must not undo anything.
	g.restartReplica()
	g.requireRotated()
}

func TestRotateUsage(t *testing.T) {
	g := rotating{t, []*testserver.Server{{Addr: "unused"}}}
	for _, c := range [][3]string{
		{"", "rotate-secret", "CLUSTERNODE_NEW_SECRET"},
		{"hunter\ntwo", "rotate-password", "must be one line"},
		{"", "rotate-password --new-file /dev/null", "must be one line"},
		{"", "rotate-password --new-file hunter2", "cannot read the file"},
		{"NEW", "rotate-password", "is a placeholder"},
		{newValue, "rotate-password --force", "needs --finish"},
	} {
		got := g.rotate(nil, c[0], c[1])
		assert.Equal(t, exitUsage, got.status, c)
		assert.Contains(t, got.err, c[2])
	}
}

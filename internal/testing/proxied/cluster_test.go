//go:build integration

package proxied

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

func TestMain(m *testing.M) { testrun.Main(testserver.RaceDetection{Tests: m}, 4) }

type node struct {
	*testserver.Server
	t     *testing.T
	id    string
	proxy string
}

func start(t *testing.T, directives ...string) *node {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	port, err := testserver.FreePort()
	require.NoError(t, err)
	args := strings.Fields("--cluster-node-timeout 10000 --repl-diskless-sync-delay 0 --cluster-databases 16 --cluster-pinned-from 1 --proxy-port " + strconv.Itoa(port))
	args = append(args, "--proxy-split-writes", "yes")
	n := &node{Server: testserver.StartNodes(t, bin, 1, append(args, directives...)...)[0], t: t, proxy: "127.0.0.1:" + strconv.Itoa(port)}
	n.id = n.do("CLUSTER MYID").Str
	return n
}

// cluster is three primaries with a third of the slots each, and then further nodes. The keys b, c and a are on the
// first, second and third.
type cluster []*node

func form(t *testing.T, size int, directives ...string) (c cluster) {
	for range size {
		c = append(c, start(t, directives...))
	}
	require.NoError(t, testserver.Form(testserver.Shards(3), c...))
	for _, n := range c {
		poll.Equal(t, ":0", func() string { return n.client(c.databaseOn(0)).reply("DBSIZE") }, "the pinned databases")
	}
	return c
}

// databaseOn returns a pinned database that a primary has at first.
func (cluster) databaseOn(primary int) int {
	for db := 1; ; db++ {
		if int(slots.OfDatabase(db))*3/slots.Count == primary {
			return db
		}
	}
}

func (c cluster) all(command string) {
	for _, n := range c {
		n.do(command)
	}
}

func (n *node) do(command string) testserver.Value {
	n.t.Helper()
	v, err := n.Do(strings.Fields(command)...)
	require.NoError(n.t, err)
	return v
}

func (n *node) info(field string) string { return client.InfoField(n.do("INFO everything").Str, field) }

func (n *node) awaitInfo(field, want string) {
	n.t.Helper()
	poll.Until(n.t, func() bool { return n.info(field) == want }, field+" "+want)
}

func (n *node) replicate(primary *node) {
	require.NoError(n.t, testserver.Replicate(n, primary))
}

// move migrates a slot atomically, and waits until all nodes know.
func (c cluster) move(slot slots.Slot, from, to *node) {
	number := strconv.Itoa(int(slot))
	from.do("CLUSTER MIGRATESLOTS SLOTSRANGE " + number + " " + number + " NODE " + to.id)
	c.awaitOwner(slot, to)
}

func (c cluster) awaitOwner(slot slots.Slot, to *node) {
	for _, n := range c {
		poll.Until(n.t, func() bool {
			return slices.ContainsFunc(n.do("CLUSTER SLOTS").Elems, func(r testserver.Value) bool {
				first, _ := strconv.Atoi(r.Elems[0].Str)
				last, _ := strconv.Atoi(r.Elems[1].Str)
				return first <= int(slot) && int(slot) <= last && r.Elems[2].Elems[2].Str == to.id
			})
		}, "the new owner")
	}
}

// conn is a client of the proxy.
type conn struct {
	*testserver.Conn
	t *testing.T
}

func (n *node) client(db int) *conn {
	c, err := testserver.Dial(n.proxy)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { c.Close() })
	if db > 0 {
		_, _ = c.Do("SELECT", strconv.Itoa(db)) // if it fails, so do the test's commands
	}
	return &conn{c, n.t}
}

// send sends commands in one write. They are separated by semicolons.
func (c *conn) send(commands string) {
	var b []byte
	for command := range strings.SplitSeq(commands, ";") {
		b = testserver.AppendCommand(b, strings.Fields(command)...)
	}
	require.NoError(c.t, c.SendRaw(b))
}

// next returns the next reply as Value.String prints it, or "closed".
func (c *conn) next() string {
	v, err := c.Receive()
	if err != nil {
		require.NotContains(c.t, err.Error(), "timeout")
		return "closed"
	}
	return v.String()
}

func (c *conn) reply(command string) string {
	c.send(command)
	return c.next()
}

// expect sends a pipeline and checks the replies. A trailing "..." matches any rest.
func (c *conn) expect(commands string, replies ...string) {
	c.t.Helper()
	c.send(commands)
	c.receives(replies...)
}

func (c *conn) receives(replies ...string) {
	c.t.Helper()
	for i, want := range replies {
		got := c.next()
		if prefix, ok := strings.CutSuffix(want, "..."); ok && strings.HasPrefix(got, prefix) {
			continue
		}
		require.Equal(c.t, want, got, "reply %d", i)
	}
}

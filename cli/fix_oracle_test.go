//go:build oracle

package cli

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// broken is a cluster that a test breaks by hand.
type broken struct {
	t       *testing.T
	servers []*testserver.Server
	ids     []string
}

func breakable(t *testing.T, bin testserver.Binary) *broken {
	b := &broken{t: t, servers: create(t, bin, 3, "0")}
	for i := range b.servers {
		b.ids = append(b.ids, b.do(i, "CLUSTER", "MYID"))
	}
	return b
}

func (b *broken) do(node int, args ...string) string {
	b.t.Helper()
	v, err := b.servers[node].Do(args...)
	require.NoError(b.t, err)
	return v.Str
}

// asking runs a command on a node that imports the slot.
func (b *broken) asking(node int, args ...string) string {
	b.t.Helper()
	c, err := testserver.Dial(b.servers[node].Addr)
	require.NoError(b.t, err)
	defer c.Close()
	_, err = c.Do("ASKING")
	require.NoError(b.t, err)
	v, err := c.Do(args...)
	require.NoError(b.t, err)
	require.False(b.t, v.IsError(), "%q: %s", args, v.Str)
	return v.Str
}

func (b *broken) fix(args ...string) ran {
	return run(b.t, append([]string{"fix", b.servers[0].Addr, "--yes"}, args...)...)
}

// sound requires that a fix has nothing to do any more.
func (b *broken) sound() {
	b.t.Helper()
	got := b.fix("--dry-run")
	require.Zero(b.t, got.status, got)
	got = run(b.t, "check", b.servers[1].Addr, "--search-multiple-owners")
	require.Zero(b.t, got.status, got)
}

// tagged begins all keys of TestFix, so that they are in one slot.
const tagged = "{k}"

func TestFix(t *testing.T) {
	t.Parallel()
	word := strconv.Itoa(int(slots.Of([]byte(tagged))))
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		b := breakable(t, bin)
		owner := int(slots.Of([]byte(tagged))) * 3 / slots.Count
		other, third := (owner+1)%3, (owner+2)%3

		// A move that was broken off, with a key on either side and one, the same, on both. The source's has lost its time to live since.
		b.do(owner, "SET", tagged+"old", "1")
		b.do(owner, "SET", tagged+"duplicate", "2")
		b.do(other, "CLUSTER", "SETSLOT", word, "IMPORTING", b.ids[owner])
		b.do(owner, "CLUSTER", "SETSLOT", word, "MIGRATING", b.ids[other])
		b.asking(other, "SET", tagged+"new", "3")
		b.asking(other, "SET", tagged+"duplicate", "2", "EX", "1000")
		got := b.fix("--dry-run")
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.out, "migrating from "+b.servers[owner].Addr+" to "+b.servers[other].Addr)
		require.Equal(t, "1", b.do(owner, "GET", tagged+"old")) // nothing has changed
		got = run(t, "fix", b.servers[0].Addr)
		require.Contains(t, got.err, "the answer was not yes")
		require.Equal(t, "1", b.do(owner, "GET", tagged+"old"))
		got = b.fix()
		require.Zero(t, got.status, got)
		for key, value := range map[string]string{"old": "1", "duplicate": "2", "new": "3"} {
			require.Equal(t, value, b.do(other, "GET", tagged+key))
		}
		require.Equal(t, "-1", b.do(other, "TTL", tagged+"duplicate"))
		b.sound()

		// Keys on a node that once imported the slot, one of them with another value.
		b.do(third, "CLUSTER", "SETSLOT", word, "IMPORTING", b.ids[other])
		b.asking(third, "SET", tagged+"stray", "4")
		b.asking(third, "SET", tagged+"duplicate", "5")
		got = b.fix()
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, `1 key with different values on the two nodes: "`+tagged+`duplicate"`)
		require.Equal(t, "2", b.do(other, "GET", tagged+"duplicate"))
		require.Equal(t, "5", b.asking(third, "GET", tagged+"duplicate"))
		got = b.fix("--replace")
		require.Zero(t, got.status, got)
		require.Equal(t, "5", b.do(other, "GET", tagged+"duplicate"))
		require.Equal(t, "4", b.do(other, "GET", tagged+"stray"))
		b.sound()

		// Slots without owner, one of them with keys.
		for _, slot := range []string{word, "16000"} {
			require.NoError(t, testserver.Unassign(slot, slot, b.servers...))
		}
		got = run(t, "check", b.servers[0].Addr)
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.out, "2 slots not covered")
		got = b.fix()
		require.Zero(t, got.status, got)
		require.Equal(t, "1", b.do(other, "GET", tagged+"old"))
		b.sound()
	})
}

// TestFixTwoOwners has a node claim a slot of another one. The nodes settle that themselves after a while, in favour of the greater epoch, so the
// last node is in the right.
func TestFixTwoOwners(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		b := breakable(t, bin)
		const key, slot = "key:1440", "10926"
		b.do(2, "SET", key, "value")
		c, err := testserver.Dial(b.servers[0].Addr)
		require.NoError(t, err)
		defer c.Close()
		// Without the transaction, gossip could give the slot back to its owner between the two commands.
		var reply testserver.Value
		for _, command := range [][]string{{"MULTI"}, {"CLUSTER", "DELSLOTS", slot}, {"CLUSTER", "ADDSLOTS", slot}, {"EXEC"}} {
			reply, err = c.Do(command...)
			require.NoError(t, err)
		}
		require.Len(t, reply.Elems, 2)
		require.Equal(t, "OK", reply.Elems[1].Str)
		got := b.fix()
		require.Zero(t, got.status, got)
		require.Equal(t, "value", b.do(2, "GET", key))
		b.sound()
	})
}

// TestFixWithoutAPrimary gives the slots of a primary that is gone for good to the others, once it is told to.
func TestFixWithoutAPrimary(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		b := breakable(t, bin)
		b.servers[2].Crash()
		got := b.fix()
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.err, "It is the primary of 5462 slots and has no reachable replica. Restart it")
		got = run(t, "del-node", b.servers[0].Addr, b.ids[2], "--yes")
		require.Contains(t, got.err, "--fix-with-unreachable-primaries")
		got = b.fix("--cluster-fix-with-unreachable-masters")
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "1 problem found", got.out) // the node itself
		got = run(t, "del-node", b.servers[0].Addr, b.ids[2], "--yes")
		require.Zero(t, got.status, got)
		b.sound()
	})
}

//go:build integration

package proxied

import (
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

func TestWaitNeverConfirmsALostWrite(t *testing.T) {
	t.Parallel()
	nodes := form(t, 5, "--appendonly", "yes")
	nodes[3].replicate(nodes[1])
	nodes[4].replicate(nodes[0])
	client := func() *conn { return nodes[0].client(0) }

	// The source's replica says nothing about a slot that has moved to a shard without replicas.
	moved, stayed := client(), client()
	moved.expect("SET bar 1", "+OK")
	stayed.expect("SET b 1", "+OK")
	nodes.move(slots.Of([]byte("bar")), nodes[0], nodes[2])
	moved.expect("WAIT 1 1;WAIT 1 1", ":0", ":0")
	stayed.expect("WAIT 1 0", ":1")

	confirmed, repeats, writes, resets, queues, idle := client(), client(), client(), client(), client(), client()
	pinned := nodes[0].client(nodes.databaseOn(1))
	confirmed.expect("SET c old;WAIT 1 0", "+OK", ":1")
	nodes[3].do("CONFIG SET masterauth wrong")
	nodes[3].do("CLIENT KILL TYPE master")
	nodes[3].awaitInfo("master_link_status", "down")
	for _, c := range []*conn{repeats, writes, resets, pinned, idle} {
		c.expect("SET c new", "+OK")
	}
	queues.expect("WATCH {c}2;MULTI;SET c new;EXEC", "+OK", "+OK", "+QUEUED", "*[+OK]")
	nodes[3].do("CLUSTER FAILOVER TAKEOVER")
	nodes[1].awaitInfo("master_link_status", "up")
	poll.Until(t, func() bool {
		_, err := nodes[0].Do("CLUSTER", "REPLICAS", nodes[1].id)
		return err != nil
	}, "the proxy to know the new primary")

	for _, c := range []*conn{repeats, queues, pinned} {
		c.expect("WAIT 1 0;WAIT 1 0;WAITAOF 1 1 0;WAIT x 0;WAIT 1 0", ":0", ":0", "*[:0 :0]", "-ERR value is not...", ":0")
	}
	writes.expect("GET c;SET b 2;WAIT 1 0;SET b 3;WAIT 1 0", `$"old"`, "+OK", ":0", "+OK", ":0", "closed")
	resets.expect("RESET;WAIT 1 0;WAIT 1 0;SET b 4;WAIT 1 0", "+RESET", ":0", ":0", "+OK", ":1")
	confirmed.expect("SET {c}2 1;WAIT 1 0", "+OK", ":1")

	// The node that lost the write is the primary again, and the backend is still open.
	_, _ = nodes[3].Do("CONFIG", "SET", "masterauth", "") // if it fails, so does the link
	nodes[1].do("CLUSTER FAILOVER TAKEOVER")
	nodes[3].awaitInfo("master_link_status", "up")
	idle.expect("GET c;WAIT 1 0", `$"old"`, ":0")
}

func TestWaitFollowsAMigratedSlot(t *testing.T) {
	t.Parallel()
	nodes := form(t, 5, "--appendonly", "yes", "--cluster-durability", "async")
	nodes[3].replicate(nodes[1])
	nodes[4].replicate(nodes[0])
	client := func() *conn { return nodes[2].client(0) }
	slot := slots.Of([]byte("bar"))

	idle, pooled, lagging, restarted := client(), client(), client(), client()
	for _, c := range []*conn{idle, pooled, restarted} {
		c.expect("SET bar 1", "+OK")
	}
	nodes.move(slot, nodes[0], nodes[1])
	idle.expect("WAIT 1 0", ":1")
	pooled.expect("SET b 1;WAIT 1 0;SET bar 2;WAIT 1 0", "+OK", ":1", "+OK", ":1")

	// During a key-by-key migration, one client's writes to a slot go to both nodes.
	number := strconv.Itoa(int(slots.Of([]byte("b"))))
	nodes[1].do("CLUSTER SETSLOT " + number + " IMPORTING " + nodes[0].id)
	nodes[0].do("CLUSTER SETSLOT " + number + " MIGRATING " + nodes[1].id)
	pooled.expect("SET b 2;SET {b}new 1;WAIT 1 0", "+OK", "+OK", ":1")
	nodes[0].do("CLUSTER SETSLOT " + number + " STABLE")
	nodes[1].do("CLUSTER SETSLOT " + number + " STABLE")

	// The replica of the new owner is connected, but has not applied the migrated keys.
	lagging.expect("SET bar 3", "+OK")
	require.NoError(t, nodes[4].Signal(syscall.SIGSTOP))
	nodes[:4].move(slot, nodes[1], nodes[0])
	lagging.expect("WAIT 1 1", ":0")
	require.NoError(t, nodes[4].Signal(syscall.SIGCONT))
	lagging.expect("WAIT 1 0", ":1")

	// The new owner restarts before the client has a backend there.
	nodes.move(slot, nodes[0], nodes[1])
	nodes[3].Crash()
	nodes[1].Crash()
	require.NoError(t, nodes[0].Signal(syscall.SIGSTOP)) // the new incarnation then needs a lease from the proxy's node
	defer func() { require.NoError(t, nodes[0].Signal(syscall.SIGCONT)) }()
	require.NoError(t, nodes[1].Restart())
	client().expect("SET bar 4", "+OK")
	restarted.expect("WAITAOF 1 0 0", "*[:0 :0]")
}

func TestWaitNoticesASlotThatMovedWithoutItsKeys(t *testing.T) {
	t.Parallel()
	nodes := form(t, 5, "--enable-protected-configs", "yes", "--cluster-durability", "async")
	nodes[3].replicate(nodes[1])
	nodes[4].replicate(nodes[0])
	seize := func(key string, from *node) {
		slot := slots.Of([]byte(key))
		nodes[1].do("CLUSTER SETSLOT " + strconv.Itoa(int(slot)) + " IMPORTING " + from.id)
		nodes[1].do("CLUSTER SETSLOT " + strconv.Itoa(int(slot)) + " NODE " + nodes[1].id)
		nodes.awaitOwner(slot, nodes[1])
	}

	local, remote, returned, other := nodes[0].client(0), nodes[2].client(0), nodes[2].client(0), nodes[2].client(0)
	for _, c := range []*conn{local, remote, returned} {
		c.expect("SET bar 1", "+OK")
	}
	other.expect("SET b 1", "+OK")
	seize("bar", nodes[0])
	local.expect("WAIT 1 0", ":0")
	nodes[0].awaitInfo("db0", "keys=1,expires=0,avg_ttl=0")
	remote.expect("GET bar;WAIT 1 0", "(null $)", ":0")
	other.expect("WAIT 1 0", ":1")

	slot := slots.Of([]byte("bar"))
	nodes.move(slot, nodes[1], nodes[0])
	returned.expect("WAIT 1 0", ":0")
	later := nodes[2].client(0)
	later.expect("SET bar 2", "+OK")
	nodes.move(slot, nodes[0], nodes[1])
	later.expect("WAIT 1 0", ":1")

	// The write first migrates, so the node that executed it cannot know that the next owner has lost it.
	silent, active := nodes[2].client(0), nodes[2].client(0)
	for _, c := range []*conn{silent, active} {
		c.expect("SET {b}twice 1", "+OK")
	}
	nodes.move(slots.Of([]byte("b")), nodes[0], nodes[2])
	active.expect("GET {b}twice", `$"1"`)
	seize("b", nodes[2])
	for _, c := range []*conn{silent, active} {
		c.expect("GET {b}twice;WAIT 1 0", "(null $)", ":0")
	}
	nodes.move(slots.Of([]byte("b")), nodes[1], nodes[0])

	// The former owner still has the keys, because the name of the file that would retain them is too long.
	nodes[0].do("CONFIG SET dbfilename " + strings.Repeat("x", 250) + ".rdb")
	other.expect("SET b 2", "+OK")
	seize("b", nodes[0])
	other.expect("WAIT 1 0", ":0")
}

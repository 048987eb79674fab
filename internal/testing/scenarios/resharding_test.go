//go:build oracle

package scenarios

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestDeletedOnTheWay: a key is deleted and made anew while MIGRATE has sent it and waits for the other side, as locks and queues are. The new
// value stays.
func TestDeletedOnTheWay(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		c := startShards(t, 2, false, "--cluster-node-timeout", "15000") // a busy machine may take a while for the big value
		slot := int(c.nodes[0].number("CLUSTER", "KEYSLOT", "{b}"))
		from := c.nodes[c.ownerOf(slot)]
		to := c.nodes[1-c.ownerOf(slot)]
		from.do("SET", "{b}lock", "old owner")
		from.do("SET", "{b}big", strings.Repeat("x", 60<<20))
		number := strconv.Itoa(slot)
		require.Equal(t, "OK", to.text("CLUSTER", "SETSLOT", number, "IMPORTING", from.text("CLUSTER", "MYID")))
		require.Equal(t, "OK", from.text("CLUSTER", "SETSLOT", number, "MIGRATING", to.text("CLUSTER", "MYID")))
		moved := make(chan string)
		go func() {
			v, _ := from.ask("MIGRATE", "127.0.0.1", to.port(), "", "0", "60000", "KEYS", "{b}lock", "{b}big")
			moved <- v.Str
		}()
		client := func(args ...string) string {
			v, err := from.ask(args...)
			require.NoError(t, err)
			if !strings.HasPrefix(v.Str, "ASK ") {
				return v.Str
			}
			there := to.conn()
			_, err = there.Do("ASKING")
			require.NoError(t, err)
			v, err = there.Do(args...)
			require.NoError(t, err)
			return v.Str
		}
		result, value := "", "old owner"
		for i := 0; result == ""; i++ {
			require.Equal(t, value, client("GET", "{b}lock"))
			client("DEL", "{b}lock")
			require.Empty(t, client("GET", "{b}lock"))
			value = "owner " + strconv.Itoa(i)
			require.Equal(t, "OK", client("SET", "{b}lock", value))
			select {
			case result = <-moved:
			default:
			}
		}
		require.Equal(t, "OK", result)
		require.Equal(t, value, client("GET", "{b}lock"))
	})
}

// TestThereAndBack: redis-cli's steps bring a slot to another node and back at once, again and again.
func TestThereAndBack(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		c := startShards(t, 3, false)
		from, to := c.nodes[0], c.nodes[1]
		id := map[*node]string{from: from.text("CLUSTER", "MYID"), to: to.text("CLUSTER", "MYID")}
		from.do("SET", "{b}key", "value")
		slot := from.text("CLUSTER", "KEYSLOT", "{b}")
		for range 30 {
			require.Equal(t, "OK", to.text("CLUSTER", "SETSLOT", slot, "IMPORTING", id[from]))
			require.Equal(t, "OK", from.text("CLUSTER", "SETSLOT", slot, "MIGRATING", id[to]))
			require.Equal(t, "OK", from.text("MIGRATE", "127.0.0.1", to.port(), "{b}key", "0", "5000"))
			require.Equal(t, "OK", to.text("CLUSTER", "SETSLOT", slot, "NODE", id[to]))
			require.Equal(t, "OK", from.text("CLUSTER", "SETSLOT", slot, "NODE", id[to]))
			from, to = to, from
		}
		require.Equal(t, "value", from.text("GET", "{b}key"))
	})
}

// TestTwoMigrationsOfAKey: one key in two MIGRATEs, or twice in one, goes over once and stays there.
func TestTwoMigrationsOfAKey(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		from, to := start(t, bin), start(t, bin)
		from.do("SET", "a", "value")
		require.Equal(t, "OK", from.text("MIGRATE", "127.0.0.1", to.port(), "", "0", "5000", "REPLACE", "KEYS", "a", "a"))
		require.Equal(t, "value", to.text("GET", "a"))
		from.do("SET", "b", "value")
		to.halt()
		replies := make(chan string)
		for range 2 {
			go func() {
				v, _ := from.ask("MIGRATE", "127.0.0.1", to.port(), "b", "0", "60000", "REPLACE")
				replies <- v.Str
			}()
		}
		time.Sleep(100 * time.Millisecond) // both have begun
		to.resume()
		require.ElementsMatch(t, []string{"OK", "NOKEY"}, []string{<-replies, <-replies})
		require.Equal(t, "value", to.text("GET", "b"))
		require.Equal(t, "0", from.text("EXISTS", "b"))
	})
}

//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// shards is a cluster whose slots move while clients write.
type shards struct {
	t     *testing.T
	nodes []*node // primaries first, then a replica of each if there are any
	ids   []string
}

func startShards(t *testing.T, primaries int, replicas bool, args ...string) *shards {
	args = append(append([]string{"--cluster-node-timeout", "2000"}, directives...), args...)
	c := &shards{t: t}
	for _, s := range testserver.StartCluster(t, binary(t, ours), primaries, args...) {
		c.add(s)
	}
	if !replicas {
		return c
	}
	for _, s := range testserver.StartNodes(t, binary(t, ours), primaries, args...) {
		c.add(s)
	}
	require.NoError(t, testserver.Join(c.nodes[:primaries], c.nodes[primaries:]...))
	for i, n := range c.nodes[primaries:] {
		require.NoError(t, testserver.StartReplication(n, c.nodes[i]))
		n.linked()
	}
	return c
}

func (c *shards) add(s *testserver.Server) {
	n := &node{t: c.t, Server: s}
	c.nodes, c.ids = append(c.nodes, n), append(c.ids, n.do("CLUSTER", "MYID").Str)
}

// ownerOf is the index of the node that says that a slot is its own, -1 if none does.
func (c *shards) ownerOf(slot int) int {
	for i, n := range c.nodes {
		v, err := n.ask("CLUSTER", "NODES")
		if err != nil || v.IsError() {
			continue
		}
		for line := range strings.Lines(v.Str) {
			if !strings.Contains(line, "myself,master") {
				continue
			}
			for _, word := range strings.Fields(line)[8:] {
				if r, err := slots.ParseRange(word); err == nil && int(r.First) <= slot && slot <= int(r.Last) {
					return i
				}
			}
		}
	}
	return -1
}

// migrations is CLUSTER GETSLOTMIGRATIONS: a map for each, the newest first.
func (n *node) migrations() (all []map[string]string) {
	v, err := n.ask("CLUSTER", "GETSLOTMIGRATIONS")
	if err != nil {
		return nil
	}
	for _, e := range v.Elems {
		m := map[string]string{}
		for i := 0; i+1 < len(e.Elems); i += 2 {
			m[e.Elems[i].Str] = e.Elems[i+1].Str
		}
		all = append(all, m)
	}
	return all
}

// move moves slots and waits for the end; it returns the state.
func (c *shards) move(from, to, first, last int) map[string]string {
	n := c.nodes[from]
	require.Equal(c.t, "OK", n.text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", strconv.Itoa(first), strconv.Itoa(last), "NODE", c.ids[to]))
	var m map[string]string
	n.until("end of the move", func() bool {
		all := n.migrations()
		if len(all) == 0 {
			return false
		}
		m = all[0]
		return slices.Contains([]string{"success", "failed", "cancelled"}, m["state"])
	})
	return m
}

// movingClient writes numbers to keys of some slots. Unless it is lenient it knows MOVED, and nothing else of moves.
type movingClient struct {
	c     *shards
	conns map[string]*testserver.Conn
	addr  string // of the last one that answered
	// lenient: errors that come from a killed node, or from slots that move key by key, are no failure.
	lenient bool
}

// do sends a command until it has been answered. unsure: it may have run more often than once.
func (m *movingClient) do(args ...string) (v testserver.Value, unsure bool, err error) {
	asking := false
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); {
		conn := m.conns[m.addr]
		if conn == nil {
			if conn, err = testserver.Dial(m.addr); err != nil {
				m.elsewhere()
				continue
			}
			m.conns[m.addr] = conn
		}
		if asking {
			_, err = conn.Do("ASKING")
		}
		if err == nil {
			v, err = conn.Do(args...)
		}
		if err != nil {
			if !m.lenient {
				return v, true, err
			}
			conn.Close()
			delete(m.conns, m.addr)
			unsure, asking = true, false
			m.elsewhere()
			continue
		}
		switch {
		case strings.HasPrefix(v.Str, "MOVED "):
			m.addr, asking = strings.Fields(v.Str)[2], false
		case m.lenient && strings.HasPrefix(v.Str, "ASK "):
			m.addr, asking = strings.Fields(v.Str)[2], true
		case m.lenient && strings.HasPrefix(v.Str, "TRYAGAIN"):
			time.Sleep(time.Millisecond)
		case v.IsError() && m.lenient && (strings.HasPrefix(v.Str, "CLUSTERDOWN") || strings.HasPrefix(v.Str, "LOADING")):
			m.elsewhere()
		case v.IsError():
			return v, unsure, fmt.Errorf("%q: %s", args, v.Str)
		default:
			return v, unsure, nil
		}
	}
	return v, unsure, fmt.Errorf("%q: no answer within %s", args, patience)
}

func (m *movingClient) elsewhere() {
	time.Sleep(10 * time.Millisecond)
	m.addr = m.c.nodes[rand.IntN(len(m.c.nodes))].Addr
}

// counted are writers that each count up in keys of their own, and know what they were told.
type counted struct {
	c     *shards
	keys  []string // each a tag, that names end with
	quit  chan struct{}
	done  sync.WaitGroup
	errs  chan error
	sure  []atomic.Int64 // by key: acknowledged
	maybe []atomic.Int64 // and what may have run besides
}

const keysPerWriter = 25

// tagged are keys of slots below a certain one.
func tagged(n int, below slots.Slot) []string {
	keys := make([]string, n)
	for i := range keys {
		for n := i * 1_000_000; keys[i] == ""; n++ {
			if tag := strconv.Itoa(n); slots.Of([]byte(tag)) < below {
				keys[i] = "{" + tag + "}"
			}
		}
	}
	return keys
}

// count starts writers whose keys are in slots below a certain one.
func (c *shards) count(lenient bool, writers int, below slots.Slot) *counted {
	n := writers * keysPerWriter
	w := &counted{c: c, keys: tagged(n, below), quit: make(chan struct{}), errs: make(chan error, writers), sure: make([]atomic.Int64, n), maybe: make([]atomic.Int64, n)}
	for g := range writers {
		w.done.Go(func() {
			m := &movingClient{c: c, conns: map[string]*testserver.Conn{}, addr: c.nodes[0].Addr, lenient: lenient}
			defer func() {
				for _, conn := range m.conns {
					conn.Close()
				}
			}()
			for i := 0; ; i++ {
				select {
				case <-w.quit:
					return
				default:
				}
				if err := w.step(m, g*keysPerWriter+i%keysPerWriter); err != nil {
					w.errs <- err
					return
				}
			}
		})
	}
	return w
}

// step writes to several keys of a slot.
func (w *counted) step(m *movingClient, i int) error {
	tag := w.keys[i]
	_, unsure, err := m.do("RPUSH", tag+"list", "x")
	if err != nil {
		return err
	}
	if unsure {
		w.maybe[i].Add(1)
	} else {
		w.sure[i].Add(1)
	}
	if _, _, err = m.do("MSET", tag+"a", tag, tag+"b", tag); err != nil { // never TRYAGAIN
		return err
	}
	v, _, err := m.do("MGET", tag+"a", tag+"b")
	if err == nil && (len(v.Elems) != 2 || v.Elems[0].Str != tag || v.Elems[1].Str != tag) {
		err = fmt.Errorf("MGET of slot %d: %s", slots.Of([]byte(tag[1:len(tag)-1])), v)
	}
	return err
}

// check stops the writers and reads everything back.
func (w *counted) check() {
	close(w.quit)
	w.done.Wait()
	select {
	case err := <-w.errs:
		require.NoError(w.c.t, err)
	default:
	}
	m := &movingClient{c: w.c, conns: map[string]*testserver.Conn{}, addr: w.c.nodes[0].Addr, lenient: true}
	for i := range w.sure {
		v, _, err := m.do("LLEN", w.keys[i]+"list")
		require.NoError(w.c.t, err)
		got, _ := strconv.ParseInt(v.Str, 10, 64)
		least := w.sure[i].Load()
		require.GreaterOrEqual(w.c.t, got, least, "%s: acknowledged writes", w.keys[i])
		if w.maybe[i].Load() == 0 {
			require.Equal(w.c.t, least, got, "%s: writes that were never sent twice", w.keys[i])
		}
	}
}

// goesOn waits until each writer has gone on for a while.
func (w *counted) goesOn() {
	before := w.total()
	w.c.nodes[0].untilQuietly("writes", func() bool { return w.total() > before+200 || len(w.errs) > 0 })
}

func (w *counted) total() (n int64) {
	for i := range w.sure {
		n += w.sure[i].Load() + w.maybe[i].Load()
	}
	return n
}

// TestSlotsMoveAtOnce moves a thousand slots round a cluster while clients write several keys at once. They meet nothing but
// MOVED, and all that was acknowledged is there, on the replicas too.
func TestSlotsMoveAtOnce(t *testing.T) {
	t.Parallel()
	c := startShards(t, 3, true)
	c.nodes[0].do("SET", "{06S}old", "of slot 0") // what the slots had before
	w := c.count(false, 4, 1000)
	w.goesOn()
	for turn := range 6 {
		from, to := turn%3, (turn+1)%3
		m := c.move(from, to, 0, 999)
		require.Equal(t, "success", m["state"], m["message"])
		require.Equal(t, "0-999", m["slot_ranges"])
		w.goesOn()
		in := c.nodes[to].migrations()[0]
		require.Equal(t, []string{m["name"], "IMPORT", "success"}, []string{in["name"], in["operation"], in["state"]})
	}
	w.check()
	require.Equal(t, "of slot 0", c.nodes[0].text("GET", "{06S}old"))
	for i, n := range c.nodes[:3] {
		replica := c.nodes[3+i]
		replica.caughtUp(n)
		n.until("equal keys on the replica", func() bool { return n.digest() == replica.digest() })
		require.Equal(t, n.text("DBSIZE"), replica.text("DBSIZE"))
		if i > 0 {
			n.until("deleted keys", func() bool { return n.text("CLUSTER", "COUNTKEYSINSLOT", "0") == "0" })
		}
	}
}

// TestSlotsMoveThroughKills kills the source or the target at any moment of a move. When it is back, one of both has the
// slots, and everything that was acknowledged.
func TestSlotsMoveThroughKills(t *testing.T) {
	t.Parallel()
	c := startShards(t, 3, false, "--appendonly", "yes", "--appendfsync", "always")
	w := c.count(true, 4, 1000)
	w.goesOn()
	for turn := range envNumber(t, "KILLS", 12) {
		from := -1
		c.nodes[0].untilQuietly("an owner", func() bool { from = c.ownerOf(0); return from >= 0 })
		to := (from + 1 + rand.IntN(2)) % 3
		c.nodes[from].until("a move", func() bool {
			return c.nodes[from].text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "999", "NODE", c.ids[to]) == "OK"
		})
		time.Sleep(time.Duration(rand.IntN(120)) * time.Millisecond)
		victim := c.nodes[[]int{from, to}[turn%2]]
		victim.Crash()
		time.Sleep(time.Duration(rand.IntN(1500)) * time.Millisecond)
		require.NoError(t, victim.Restart())
		w.goesOn()
	}
	w.check()
	for i := range w.sure { // what is left of broken moves goes, too
		slot := strconv.Itoa(int(slots.Of([]byte(w.keys[i]))))
		c.nodes[0].until("one copy of slot "+slot, func() bool {
			have := 0
			for _, n := range c.nodes {
				if n.text("CLUSTER", "COUNTKEYSINSLOT", slot) != "0" {
					have++
				}
			}
			return have == 1
		})
	}
	for _, n := range c.nodes {
		require.NotContains(t, n.do("CLUSTER", "NODES").Str, "[", "open slots")
	}
}

// TestSlotsOnTheWay: nobody sees keys of slots that come, and they are gone when the source is.
func TestSlotsOnTheWay(t *testing.T) {
	t.Parallel()
	c := startShards(t, 3, true, "--appendonly", "yes")
	target, replica := c.nodes[1], c.nodes[4]
	target.do("SET", "c", "own")
	has := func(n *node, key string) bool { return n.text("DEBUG", "OBJECT", key) != "ERR no such key" } // hidden or not
	establish := func() *testserver.Conn {
		source := target.conn()
		told(t, source, "CLUSTER", "SYNCSLOTS", "ESTABLISH", c.ids[0], strings.Repeat("a", 40), "0", "999")
		told(t, source, "SET", "{06S}x", "1")
		told(t, source, "MSET", "{06S}y", "1", "{06S}z", "1")
		require.Equal(t, "SYNCED 7", told(t, source, "CLUSTER", "SYNCSLOTS", "ACK", "7").Str)
		return source
	}
	source := establish()
	v, err := source.Do("SET", "c", "not of these slots")
	require.NoError(t, err)
	require.True(t, v.IsError())
	replica.caughtUp(target)
	for _, n := range []*node{target, replica} {
		n.until("hidden keys", func() bool { return n.text("DBSIZE") == "1" })
		require.Equal(t, "0", n.text("CLUSTER", "COUNTKEYSINSLOT", "0"))
		require.Equal(t, "*[]", n.do("CLUSTER", "GETKEYSINSLOT", "0", "10").String())
		require.True(t, has(n, "{06S}x"))
		require.Equal(t, `*[$"c"]`, n.do("KEYS", "*").String())
		require.Equal(t, `*[$"c"]`, n.do("SCAN", "0", "COUNT", "100").Elems[1].String())
		require.Equal(t, "c", n.text("RANDOMKEY"))
		require.Contains(t, n.do("INFO", "keyspace").Str, "keys=1,")
		require.Contains(t, n.text("GET", "{06S}x"), "MOVED 0 ")
	}
	require.Contains(t, c.nodes[0].text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", c.ids[0]), "can not be this node")

	empty := func(n *node) {
		n.until("end of the import", func() bool { return !has(n, "{06S}x") && !has(n, "{06S}y") && !has(n, "{06S}z") })
	}
	source.Close()
	empty(target)
	empty(replica)
	require.Equal(t, "failed", target.migrations()[0]["state"])

	source = establish()
	target.do("FLUSHALL")
	v, err = source.Do("SET", "{06S}x", "2")
	require.NoError(t, err)
	require.True(t, v.IsError(), "an import ends with FLUSHALL")
	empty(target)

	establish()
	target.Crash()
	require.NoError(t, target.Restart())
	c.nodes[0].until("an answer", func() bool { return target.text("PING") == "PONG" })
	empty(target)
	require.Equal(t, "OK", c.nodes[0].text("SET", "{06S}x", "3"), "the source owns them all the time")
	require.Equal(t, "ERR No migrations ongoing", c.nodes[0].text("CLUSTER", "CANCELSLOTMIGRATIONS"))
}

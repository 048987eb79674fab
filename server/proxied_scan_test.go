package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	keycmd "clusternode/internal/command/keys"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// shardedScan iterates as the proxy does: it starts at any node and follows redirects.
type shardedScan struct {
	t      *testing.T
	conns  map[string]*testClient // by node ID
	at     string
	cursor string
	seen   map[string]bool
}

// step advances the cursor. A node returns the same position if its slot table changes during the call, which gossip can
// cause at any time. The first position is 0 in a request and 1 in a reply.
func (s *shardedScan) step() {
	for before := s.cursor; s.cursor == before || s.cursor == "1"; {
		s.call()
	}
}

func (s *shardedScan) call() {
	for {
		c := s.conns[s.at]
		c.send("SCAN", s.cursor)
		if first, _ := c.in.Peek(1); string(first) != "@" {
			break
		}
		words := strings.Fields(c.readFramed())
		require.Contains(s.t, []string{"@MOVED", "@ASK"}, words[0])
		c.talk("@proxy resume", "@=0")
		if s.at = words[2]; words[0] == "@ASK" {
			s.conns[s.at].talk("@proxy asking", "@=0")
		}
	}
	v, err := resp.ReadValue(s.conns[s.at].in, resp.DefaultReplyLimits)
	require.NoError(s.t, err)
	require.Len(s.t, v.Elems, 2, v.String())
	s.cursor = v.Elems[0].Str
	_, err = strconv.ParseUint(s.cursor, 10, 53)
	require.NoError(s.t, err)
	for _, key := range v.Elems[1].Elems {
		s.seen[key.Str] = true
	}
}

// A slot that takes several calls migrates key by key, there and back, while each step of that happens between two calls.
func TestProxiedScanSurvivesMigrations(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startDBCluster(t, 1, 1)
	a, b := nodes[0], nodes[1]
	keys, set := []string{}, []string{"MSET"}
	for i := range 6000 {
		keys = append(keys, "{b}"+strconv.Itoa(i))
		set = append(set, keys[i], "v")
	}
	poll.Until(t, func() bool { return a.c.do(set...) == "+OK" && b.c.do("SET", lastSlotKey, "v") == "+OK" }, "the first write")
	a.expect("SET a v", "+OK", "SET {06S} v", "+OK") // the latter is in slot 0
	s := shardedScan{t, map[string]*testClient{a.id: a.dial().proxied(), b.id: b.dial().proxied()}, b.id, "0", map[string]bool{}}
	migrate := func(from, to dbNode, between func()) {
		to.expect("CLUSTER SETSLOT 3300 IMPORTING "+from.id, "+OK")
		from.expect("CLUSTER SETSLOT 3300 MIGRATING "+to.id, "+OK")
		for _, half := range [][]string{keys[:3000], keys[3000:]} {
			require.Equal(t, "+OK", from.c.do(append([]string{"MIGRATE", "127.0.0.1", to.port, "", "0", "60000", "KEYS"}, half...)...))
			between()
		}
		to.expect("CLUSTER SETSLOT 3300 NODE "+to.id, "+OK")
		from.expect("CLUSTER SETSLOT 3300 NODE "+to.id, "+OK")
	}
	inSlot := func() {
		s.step()
		slot, _ := keycmd.ProxyScanSlot([]byte(s.cursor))
		require.EqualValues(t, 3300, slot)
	}
	inSlot()
	calls := 3
	migrate(a, b, func() {
		for ; calls > 0; calls-- { // it ends between the source and the target
			inSlot()
		}
	})
	calls = 2
	migrate(b, a, func() {
		for ; calls > 0; calls-- {
			inSlot()
		}
	})
	for s.cursor != "0" {
		s.step()
	}
	require.Equal(t, len(keys)+3, len(s.seen))
	c := s.conns[a.id]
	c.talk("SCAN x;SCAN -1", "invalid cursor", "invalid cursor")
	var reply string
	poll.Until(t, func() bool { // see step
		table := a.s.bus.node.View().Table
		reply = c.do("SCAN", "0", "MATCH", "{b}5999", "COUNT", "10000")
		return a.s.bus.node.View().Table == table
	}, "a call without a new slot table")
	require.Equal(t, `*[$"0" *[$"{b}5999"]]`, reply)
}

package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestReplayQueuesNoLargeBlock(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, first := range []string{encode("DEL", "old"), encode("FLUSHALL")} {
		n := startNode(t, false)
		c, r := n.dial(), NewReplayer(n.s)
		defer r.Close()
		var input []byte // reused, as the loader of the AOF does
		apply := func(commands string) {
			input = append(input[:0], commands...)
			_, err := r.Apply(input)
			require.NoError(t, err)
			require.Empty(t, r.applier.k.multi)
			clear(input)
		}
		apply(encode("SET", "old", "1") + encode("MULTI") + first)
		value := strings.Repeat("x", largeBlock/16)
		for i := range 80 {
			apply(encode("SET", fmt.Sprint(i), value))
		}
		require.Equal(t, ":1", c.do("DBSIZE"))
		apply(encode("EXEC") + encode("MULTI") + encode("DEL", "0"))
		require.Equal(t, ":80", c.do("DBSIZE"))
		apply(encode("EXEC"))
		require.Equal(t, ":79", c.do("DBSIZE"))
		require.True(t, c.do("GET", "1") == `$"`+value+`"`)
	}
}

// The replica frees its input while it copies a large block to its own stream.
func TestReplicaForwardsALargeBlockUnchanged(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, p := startNode(t, false), newFakePrimary(t)
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(100, dumpOf(t))
	l.ack(100)
	cursor, _ := n.s.repl.Stream.CursorAt(100)
	defer cursor.Close()

	body := encode("MULTI") + strings.Repeat(encode("RPUSH", "list", strings.Repeat("x", 5000)), 1000)
	end := encode("EXEC") + encode("RPUSH", "list", "last") + encode("REPLCONF", "GETACK", "*")
	l.send(body)
	poll.Equal(t, int64(100+len(body)), func() int64 { return n.s.repl.link.Stats().ReadOffset }, "the open block")
	require.Equal(t, ":0", c.do("LLEN", "list"))
	l.send(end)
	l.ack(int64(100 + len(body) + len(end)))
	require.Equal(t, ":1001", c.do("LLEN", "list"))

	var forwarded []byte
	for b := cursor.Peek(); b != nil; b = cursor.Peek() {
		forwarded = append(forwarded, b...)
		cursor.Advance(len(b))
	}
	require.True(t, string(forwarded) == body+end)
}

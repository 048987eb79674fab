package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
)

// A message must not reach its subscriber's loop before the write that it reveals is in the stream.
func TestMessagesFollowTheirWrites(t *testing.T) {
	set := encode("SET", "k", "v")
	for name, tc := range map[string]struct{ events, commands string }{
		"notification": {"E$", set},
		"pipeline":     {"E$", set + set},
		"transaction":  {"", encode("MULTI") + set + encode("PUBLISH", "c", "m") + set + encode("EXEC")},
		"script":       {"", encode("EVAL", "redis.call('set',KEYS[1],1) redis.call('publish','c','m')", "1", "k")},
	} {
		t.Run(name, func(t *testing.T) {
			w, writer := newConn(t, &memory{limit: 1 << 30})
			w.s.repl.Stream.Begin(1 << 20)
			out := &offsetRecorder{s: w.s}
			subscriber := new(conn)
			w.s.initConn(subscriber, &out.memory, &listener{Network: "unix"}, "test:1", "test:0")
			subscriber.owner = out
			w.feed(subscriber, []byte(encode("PSUBSCRIBE", "*")))
			require.NoError(t, w.s.cfg.Set([]config.Pair{{Name: "notify-keyspace-events", Value: tc.events}}, true))
			w.feed(writer, []byte(tc.commands))
			require.Positive(t, out.offset)
			require.Equal(t, w.s.repl.Stream.Offset(), out.offset)
		})
	}
}

// Messages and invalidations arrive in the same order whether or not they wait for the stream.
func TestPostponedMessagesKeepTheirOrder(t *testing.T) {
	if !haveLoops {
		t.Skip("only event loops order invalidations among messages")
	}
	received := func(appendOnly string) (messages []string) {
		n := startNode(t, false, "--appendonly", appendOnly, "--notify-keyspace-events", "KEA")
		<-n.s.Loaded()
		writer, subscriber := n.dial(), n.dial()
		for _, line := range []string{"HELLO 3", "CLIENT TRACKING on", "MGET a b", "PSUBSCRIBE *"} {
			subscriber.do(strings.Fields(line)...)
		}
		for _, line := range []string{"MULTI", "SET a 1", "PUBLISH c m", "RPUSH b x", "DEL a", "PUBLISH c end", "EXEC"} {
			writer.do(strings.Fields(line)...)
		}
		for range 10 {
			messages = append(messages, subscriber.read())
		}
		return messages
	}
	want := received("no")
	require.Contains(t, want[9], `"end"`)
	require.Equal(t, want, received("yes"))
}

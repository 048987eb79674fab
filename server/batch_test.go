package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// Pipelines on one big collection read ahead in it, whatever the commands before do to it.
func TestPipelineOnABigCollection(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		c := start().dial()
		elements := times(40_000, 10_000)
		name := func(i int) string { return fmt.Sprintf("element:%d:%s", i, strings.Repeat("x", 20)) }
		for from := 0; from < elements; from += 1000 {
			hset, sadd, zadd := []string{"HSET", "h"}, []string{"SADD", "s"}, []string{"ZADD", "z"}
			for i := from; i < from+1000; i++ {
				e := name(i)
				hset, sadd, zadd = append(hset, e, fmt.Sprint(i)), append(sadd, e), append(zadd, fmt.Sprint(i), e)
			}
			for _, args := range [][]string{hset, sadd, zadd} {
				require.Equal(t, ":1000", c.do(args...))
			}
		}
		text, want := "", []string{}
		ask := func(reply string, args ...string) { text, want = text+encode(args...), append(want, reply) }
		for i := 0; i < elements; i += 997 {
			ask(fmt.Sprintf("$\"%d\"", i), "HGET", "h", name(i))
			ask(":0", "HSET", "h", name(i), "new")
			ask("$\"new\"", "HGET", "h", name(i))
			ask(":0", "HEXISTS", "h", "missing")
			ask(":1", "SISMEMBER", "s", name(i))
			ask(":1", "SREM", "s", name(i))
			ask(":0", "SISMEMBER", "s", name(i))
			ask(fmt.Sprintf("$\"%d\"", i), "ZSCORE", "z", name(i))
			ask("$\"0\"", "ZADD", "z", "XX", "INCR", fmt.Sprint(-i), name(i))
		}
		ask(":1", "DEL", "h")
		ask("(null $)", "HGET", "h", name(1))
		ask(":1", "SADD", "h", "now a set")
		ask("-WRONGTYPE Operation against a key holding the wrong kind of value", "HGET", "h", name(1))
		c.raw(text)
		for i, reply := range want {
			require.Equal(t, reply, c.read(), i)
		}
	})
}

// A command that takes any number of keys joins a batch only when it names one.
func TestPipelineOfVariadicCommands(t *testing.T) {
	m := &memory{limit: 1 << 30, keep: true}
	w, c := newConn(t, m)
	w.feed(c, []byte(encode("MSET", "a", "1", "b", "2", "c", "3", "d", "4")+
		encode("EXISTS", "a")+encode("EXISTS", "a", "b", "x")+encode("EXISTS", "x")+encode("MGET", "b")+
		encode("DEL", "a")+encode("DEL", "a")+encode("DEL", "b", "c")+encode("DEL", "d")+encode("DEL")+encode("DBSIZE")))
	require.Equal(t, "+OK\r\n:1\r\n:2\r\n:0\r\n*1\r\n$1\r\n2\r\n:1\r\n:0\r\n:2\r\n:1\r\n"+
		"-ERR wrong number of arguments for 'del' command\r\n:0\r\n", string(m.sent))
}

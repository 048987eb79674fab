//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// bigKeyPairs are the source and the target of a MIGRATE.
var bigKeyPairs = []string{"clusternode>clusternode", "clusternode>redis", "redis>clusternode", "clusternode>valkey", "redis8>clusternode"}

// bigMakers store one key of some megabytes each.
var bigMakers = map[string]func(f *filler, key string, i int){
	"hash": func(f *filler, key string, i int) { f.add("HSET", key, "field:"+strconv.Itoa(i), f.letters(150)) },
	"list": func(f *filler, key string, i int) { f.add("RPUSH", key, f.letters(150)) },
	"set":  func(f *filler, key string, i int) { f.add("SADD", key, f.letters(150)) },
	"zset": func(f *filler, key string, i int) { f.add("ZADD", key, f.score(), f.letters(150)) },
	"stream": func(f *filler, key string, i int) {
		f.add("XADD", key, fmt.Sprintf("%d-1", i+1), "field", f.letters(150))
	},
	"string": func(f *filler, key string, i int) { f.add("APPEND", key, f.letters(150)) },
}

// letters are n of them, which do not compress well.
func (f *filler) letters(n int) string {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(' ' + f.rng.IntN(90))
	}
	return string(b)
}

// TestMigrateBigKeys moves a key of some megabytes of every type with MIGRATE: first a copy, then the key itself, which is on one
// side only in the end. $BIG_ELEMENTS says how many elements each has.
func TestMigrateBigKeys(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	elements := envNumber(t, "BIG_ELEMENTS", 12_000)
	forPairs(t, bigKeyPairs, func(t *testing.T, p pair) {
		source, target := p.startPrimary(t), p.startReplica(t)
		from, to := reader{t, source.conn()}, reader{t, target.conn()}
		c := source.conn()
		f := &filler{rng: rand.New(rand.NewPCG(uint64(envNumber(t, "SEED", 5)), 12))}
		for kind, add := range bigMakers {
			for i := range elements {
				if add(f, kind, i); f.commands >= batchSize {
					f.flush(t, c)
				}
			}
			if kind == "stream" {
				f.add("XGROUP", "CREATE", kind, "readers", "0")
				f.add("XREADGROUP", "GROUP", "readers", "one", "COUNT", "1000", "STREAMS", kind, ">")
			}
			f.flush(t, c)
			want := from.value(kind)
			move := func(options ...string) string {
				return source.text(append([]string{"MIGRATE", "127.0.0.1", target.port(), kind, "0", "60000"}, options...)...)
			}
			require.Equal(t, "OK", move("COPY"))
			require.Equal(t, want, to.value(kind))
			require.Equal(t, want, from.value(kind))
			require.Contains(t, move(), "BUSYKEY")
			require.Equal(t, want, from.value(kind))
			source.do("PEXPIRE", kind, "4000000")
			require.Equal(t, "OK", move("REPLACE"))
			require.Equal(t, int64(0), source.number("EXISTS", kind))
			requireBetween(t, target.number("PTTL", kind), 1, 4000000)
			target.do("PERSIST", kind)
			require.Equal(t, want, to.value(kind))
			if kind == "stream" {
				require.Equal(t, int64(1), target.number("XACK", kind, "readers", "1000-1"))
			}
		}
	})
}

// TestMigrateUnderWriters moves a long list while clients append to it, each to the side that has it: the source if it is there,
// else the target. It is never on neither side, it never gets shorter, and every element that was acknowledged arrives, once.
func TestMigrateUnderWriters(t *testing.T) {
	t.Parallel()
	elements := envNumber(t, "BIG_ELEMENTS", 100_000)
	forPairs(t, bigKeyPairs, func(t *testing.T, p pair) {
		source, target := p.startPrimary(t), p.startReplica(t)
		c := source.conn()
		f := &filler{rng: rand.New(rand.NewPCG(uint64(envNumber(t, "SEED", 6)), 12))}
		for range elements {
			if f.add("RPUSH", "list", f.letters(150)); f.commands >= batchSize {
				f.flush(t, c)
			}
		}
		f.flush(t, c)

		moved := make(chan struct{})
		var group sync.WaitGroup
		var clients []*twoSides
		for i := range 4 {
			w := &twoSides{name: strconv.Itoa(i), source: source.conn(), target: target.conn()}
			clients = append(clients, w)
			group.Go(func() { w.run(moved) })
		}
		source.until("first writes", func() bool { return source.number("LLEN", "list") > int64(elements)+100 })
		require.Equal(t, "OK", source.text("MIGRATE", "127.0.0.1", target.port(), "list", "0", "60000"))
		close(moved)
		group.Wait()

		require.Equal(t, int64(0), source.number("EXISTS", "list"))
		count := map[string]int{}
		for _, e := range target.do("LRANGE", "list", strconv.Itoa(elements), "-1").Elems {
			count[e.Str]++
		}
		for _, w := range clients {
			require.NoError(t, w.err)
			require.Positive(t, w.there, "the client never found it at the target")
			for i := range w.written {
				require.Equal(t, 1, count[w.element(i)], "element %s", w.element(i))
				delete(count, w.element(i))
			}
		}
		require.Empty(t, count)
	})
}

// twoSides is a client of a list that moves from one server to another.
type twoSides struct {
	name           string
	source, target *testserver.Conn
	written, there int // elements; those written at the target
	err            error
}

func (w *twoSides) element(i int) string { return "client " + w.name + " element " + strconv.Itoa(i) }

// run writes and reads until it has gone on for a while after the move.
func (w *twoSides) run(moved <-chan struct{}) {
	length := int64(0)
	for after := 0; after < 100; {
		select {
		case <-moved:
			after++
		default:
		}
		for _, command := range [][]string{{"RPUSHX", "list", w.element(w.written)}, {"LLEN", "list"}} {
			n, there, err := w.ask(command)
			switch {
			case err != nil:
				w.err = err
			case n == 0:
				w.err = fmt.Errorf("%q: the list is nowhere", command)
			case n < length:
				w.err = fmt.Errorf("%q: %d elements after %d", command, n, length)
			}
			if w.err != nil {
				return
			}
			length = n
			if there && command[0] == "RPUSHX" {
				w.there++
			}
		}
		w.written++
	}
}

// ask asks the source, and the target if the list is not there.
func (w *twoSides) ask(command []string) (n int64, there bool, err error) {
	for _, c := range []*testserver.Conn{w.source, w.target} {
		v, err := c.Do(command...)
		if err == nil && v.IsError() {
			err = &refused{v.Str}
		}
		if err != nil {
			return 0, false, err
		}
		if n, err = strconv.ParseInt(strings.TrimPrefix(v.Str, ":"), 10, 64); n > 0 || err != nil {
			return n, c == w.target, err
		}
	}
	return 0, false, nil
}

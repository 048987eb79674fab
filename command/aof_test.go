package command

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/testing/difftest"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// writeCommands writes all data as an append-only file without preamble has it.
func (n *node) writeCommands() []byte {
	var out bytes.Buffer
	w := aof.NewCommandWriter(&out)
	n.writeKeys(w, w.SelectDB)
	require.NoError(n.t, w.Close())
	return out.Bytes()
}

// twinOf is a node that has run the commands that n's data were written as.
func twinOf(n *node) *node { return twinFrom(n, n.writeCommands()) }

func twinFrom(n *node, commands []byte) *node {
	twin := newNode(n.t, Families()...)
	twin.c.Now = n.c.Now
	twin.asReplica(true) // what has expired meanwhile is loaded, too
	for _, args := range splitStream(n.t, commands) {
		if args[0] == "SELECT" {
			twin.c.C.DB, _ = strconv.Atoi(args[1])
			continue
		}
		v := twin.do(args...)
		require.False(n.t, v.IsError(), "%q: %s", args, v)
	}
	*twin.c.Env.Node.(*fakeNode) = fakeNode{}
	twin.c.C.Flags &^= ClientPrimary
	return twin
}

// eachGroup calls f with every consumer group of the streams of a database.
func (n *node) eachGroup(db int, f func(key, group string)) {
	n.c.C.DB = db
	for _, k := range n.do("KEYS", "*").Elems {
		if n.do("TYPE", k.Str).Str == "stream" {
			for _, g := range n.do("XINFO", "GROUPS", k.Str).Elems {
				f(k.Str, g.Elems[1].Str)
			}
		}
	}
}

// pending is what a group has pending.
func (n *node) pending(key, group string) []resp.Value {
	return n.do("XPENDING", key, group, "-", "+", "1000000").Elems
}

// forget removes what no command brings back: that a deleted entry is pending, and
// the sign of a score of -0, which packed sorted sets do not keep.
func (n *node) forget(db int) {
	n.eachGroup(db, func(key, group string) {
		for _, p := range n.pending(key, group) {
			if id := p.Elems[0].Str; len(n.do("XRANGE", key, id, id).Elems) == 0 {
				n.do("XACK", key, group, id)
			}
		}
	})
	for _, k := range n.do("KEYS", "*").Elems {
		if n.do("TYPE", k.Str).Str == "zset" {
			for _, member := range n.do("ZRANGEBYSCORE", k.Str, "0", "0").Elems {
				n.do("ZADD", k.Str, "1", member.Str)
				n.do("ZADD", k.Str, "0", member.Str)
			}
		}
	}
}

func requireTwin(t *testing.T, n *node, about string) {
	twin := twinOf(n)
	for db := range n.ks.Databases() {
		require.Equal(t, n.ks.DBSize(db), twin.ks.DBSize(db), about)
		if n.ks.DBSize(db) == 0 {
			continue
		}
		n.forget(db)
		twin.forget(db)
		require.Equal(t, n.contents(db), twin.contents(db), about)
		n.eachGroup(db, func(key, group string) {
			require.Equal(t, n.pending(key, group), twin.pending(key, group), about)
			require.Equal(t, n.do("XINFO", "GROUPS", key), twin.do("XINFO", "GROUPS", key), about)
		})
	}
	require.Equal(t, n.do("DEBUG", "DIGEST"), twin.do("DEBUG", "DIGEST"), about)
}

// What real servers had in their files is there again after a rewrite.
func TestCommandsOfGoldenFiles(t *testing.T) {
	testrun.Tier2(t)
	eachGoldenFile(t, func(t *testing.T, _ string, file []byte, want goldenText) {
		n := newNode(t, Families()...)
		n.c.Now = 4_000_000_000_000 // after the files were made, and before anything in them expires
		n.loadFile(bytes.NewReader(file))
		requireTwin(t, n, "the file")
	})
}

// So is what random histories leave.
func TestCommandsOfHistories(t *testing.T) {
	testrun.Tier2(t)
	rounds := 40
	if testing.Short() {
		rounds = 10
	}
	for seed := range rounds {
		g := difftest.NewGenerator("redis8", uint64(seed))
		n := newNode(t, Families()...)
		for _, st := range g.History(150).Steps {
			if n.playable(st.Args) {
				n.raw(st.Args...)
			}
		}
		requireTwin(t, n, fmt.Sprintf("seed %d", seed))
	}
}

// Collections of all sizes around those at which a command or an encoding is full.
func TestCommandsOfSizes(t *testing.T) {
	testrun.Tier2(t)
	n := newNode(t, Families()...)
	for _, size := range []int{1, 63, 64, 65, 127, 128, 129, 192, 512, 513} {
		name := strconv.Itoa(size)
		for i := range size {
			id := strconv.Itoa(i)
			n.do("RPUSH", "list"+name, id)
			n.do("RPUSH", "nodes"+name, strings.Repeat(id, 400))
			n.do("SADD", "numbers"+name, id)
			n.do("SADD", "set"+name, "member"+id)
			n.do("ZADD", "zset"+name, "0."+id, id)
			n.do("HSET", "hash"+name, id, id)
			n.do("HSETEX", "times"+name, "PXAT", "4102444800"+strconv.Itoa(100+i%7), "FIELDS", "1", id, id)
			n.do("XADD", "stream"+name, "7-"+strconv.Itoa(i+1), "n", id)
		}
		n.do("HSET", "times"+name, "for", "ever")
	}
	requireTwin(t, n, "sizes")
}

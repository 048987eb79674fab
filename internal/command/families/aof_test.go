package families

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/difftest"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// eachGroup calls f with every consumer group of the streams of a database.
func eachGroup(n *commandtest.Node, db int, f func(key, group string)) {
	n.Ctx.C.DB = db
	for _, k := range n.Do("KEYS", "*").Elems {
		if n.Do("TYPE", k.Str).Str == "stream" {
			for _, g := range n.Do("XINFO", "GROUPS", k.Str).Elems {
				f(k.Str, g.Elems[1].Str)
			}
		}
	}
}

// pending is what a group has pending.
func pending(n *commandtest.Node, key, group string) []resp.Value {
	return n.Do("XPENDING", key, group, "-", "+", "1000000").Elems
}

// forget removes what no command brings back: that a deleted entry is pending, and
// the sign of a score of -0, which packed sorted sets do not keep.
func forget(n *commandtest.Node, db int) {
	eachGroup(n, db, func(key, group string) {
		for _, p := range pending(n, key, group) {
			if id := p.Elems[0].Str; len(n.Do("XRANGE", key, id, id).Elems) == 0 {
				n.Do("XACK", key, group, id)
			}
		}
	})
	for _, k := range n.Do("KEYS", "*").Elems {
		if n.Do("TYPE", k.Str).Str == "zset" {
			for _, member := range n.Do("ZRANGEBYSCORE", k.Str, "0", "0").Elems {
				n.Do("ZADD", k.Str, "1", member.Str)
				n.Do("ZADD", k.Str, "0", member.Str)
			}
		}
	}
}

func requireTwin(t *testing.T, n *commandtest.Node, about string) {
	twin := commandtest.TwinOf(n)
	for db := range n.KS.Databases() {
		require.Equal(t, n.KS.DBSize(db), twin.KS.DBSize(db), about)
		if n.KS.DBSize(db) == 0 {
			continue
		}
		forget(n, db)
		forget(twin, db)
		require.Equal(t, n.Contents(db), twin.Contents(db), about)
		eachGroup(n, db, func(key, group string) {
			require.Equal(t, pending(n, key, group), pending(twin, key, group), about)
			require.Equal(t, n.Do("XINFO", "GROUPS", key), twin.Do("XINFO", "GROUPS", key), about)
		})
	}
	require.Equal(t, n.Do("DEBUG", "DIGEST"), twin.Do("DEBUG", "DIGEST"), about)
}

// What real servers had in their files is there again after a rewrite.
func TestCommandsOfGoldenFiles(t *testing.T) {
	testrun.Tier2(t)
	eachGoldenFile(t, func(t *testing.T, _ string, file []byte, want goldenText) {
		n := commandtest.NewNode(t)
		n.Ctx.Now = 4_000_000_000_000 // after the files were made, and before anything in them expires
		n.LoadFile(bytes.NewReader(file))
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
		n := commandtest.NewNode(t)
		for _, st := range g.History(150).Steps {
			if playable(n, st.Args) {
				n.Raw(st.Args...)
			}
		}
		requireTwin(t, n, fmt.Sprintf("seed %d", seed))
	}
}

// Collections of all sizes around those at which a command or an encoding is full.
func TestCommandsOfSizes(t *testing.T) {
	testrun.Tier2(t)
	n := commandtest.NewNode(t)
	for _, size := range []int{1, 63, 64, 65, 127, 128, 129, 192, 512, 513} {
		name := strconv.Itoa(size)
		for i := range size {
			id := strconv.Itoa(i)
			n.Do("RPUSH", "list"+name, id)
			n.Do("RPUSH", "nodes"+name, strings.Repeat(id, 400))
			n.Do("SADD", "numbers"+name, id)
			n.Do("SADD", "set"+name, "member"+id)
			n.Do("ZADD", "zset"+name, "0."+id, id)
			n.Do("HSET", "hash"+name, id, id)
			n.Do("HSETEX", "times"+name, "PXAT", "4102444800"+strconv.Itoa(100+i%7), "FIELDS", "1", id, id)
			n.Do("XADD", "stream"+name, "7-"+strconv.Itoa(i+1), "n", id)
		}
		n.Do("HSET", "times"+name, "for", "ever")
	}
	requireTwin(t, n, "sizes")
}

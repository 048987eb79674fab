//go:build oracle

package difftest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestDiffLargeCollections covers the algorithms that the small collections of random histories do not reach.
func TestDiffLargeCollections(t *testing.T) {
	ours, oracle := binaries(t, "redis72")
	var conns []*testserver.Conn
	for _, bin := range []testserver.Binary{ours, oracle} {
		s, err := testserver.Launch(bin, testserver.Options{Args: []string{"--locale-collate", "C"}})
		require.NoError(t, err)
		t.Cleanup(s.Kill)
		c, err := testserver.Dial(s.Addr)
		require.NoError(t, err)
		defer c.Close()
		conns = append(conns, c)
	}
	same := func(args ...string) {
		got, err := conns[0].Do(args...)
		require.NoError(t, err)
		want, err := conns[1].Do(args...)
		require.NoError(t, err)
		require.False(t, want.IsError(), want.Str)
		require.Equal(t, want, got, "%.200q", args)
	}
	do := func(format string, args ...any) { same(strings.Fields(fmt.Sprintf(format, args...))...) }

	r := rand.New(rand.NewPCG(1, 1))
	sizes := map[string]int{"small": 20, "medium": 200, "other": 300, "large": 5000}
	keys := []string{"small", "medium", "other", "large", "long", "set", "none"}
	for _, key := range keys[:4] {
		args := []string{"ZADD", key}
		for range sizes[key] {
			args = append(args, fmt.Sprint(r.IntN(100)-50), fmt.Sprint(r.IntN(2*sizes[key])))
		}
		same(args...)
	}
	do("ZUNIONSTORE long 1 medium")
	do("ZADD long 7 %s", strings.Repeat("l", 9000))
	do("SADD set 1 2 3 5 8 13 21 34 55 89 144 233")
	for _, a := range keys {
		for _, b := range keys {
			do("ZINTERCARD 2 %s %s", a, b)
			do("ZDIFF 3 %s %s small WITHSCORES", a, b)
			do("ZINTER 3 %s %s other AGGREGATE MAX WITHSCORES", a, b)
			for _, op := range []string{"ZUNIONSTORE", "ZINTERSTORE", "ZDIFFSTORE"} {
				do("%s out 2 %s %s", op, a, b)
				do("ZADD out 0 new 3 21")
				do("ZMSCORE out 1 5 100 399")
				do("ZRANGE out 0 300 WITHSCORES")
			}
		}
	}
	for _, window := range []string{"0 -1", "10 100", "-20 20 BYSCORE", "40 -inf BYSCORE REV LIMIT 5 129"} {
		do("ZRANGESTORE out large %s", window)
		do("OBJECT ENCODING out")
		do("ZRANGE out 0 -1 WITHSCORES")
	}
	for _, order := range []string{"", "DESC", "ALPHA", "ALPHA DESC"} {
		for _, limit := range []string{"0 0", "0 1", "5 10", "0 64", "60 5", "0 -1"} {
			do("SORT large %s LIMIT %s", order, limit)
		}
	}
}

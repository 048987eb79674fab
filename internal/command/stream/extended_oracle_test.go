//go:build oracle

package stream

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// startRedis88 returns the address of a new server and a function that runs commands on it.
func startRedis88(t *testing.T) (addr string, do func(args ...string) resp.Value) {
	bin, err := testserver.Oracle("redis88")
	require.NoError(t, err)
	addr = testserver.Start(t, bin, testserver.Options{Args: []string{
		"--enable-debug-command", "yes", "--repl-diskless-sync", "no", "--stream-node-max-entries", "4", "--repl-timeout", "3600",
	}}).Addr
	conn, err := testserver.Dial(addr)
	require.NoError(t, err)
	conn.Timeout = time.Minute
	t.Cleanup(func() { conn.Close() })
	return addr, func(args ...string) resp.Value {
		v, err := conn.Do(args...)
		require.NoError(t, err, "%q", args)
		return commandtest.FromWire(v)
	}
}

// Random histories give the same replies and state as in Redis 8.8. Each side
// also applies the other's replication stream and payloads. STREAM_SEEDS sets
// the number of histories.
func TestExtendedStreamsAgainstRedis88(t *testing.T) {
	addr, redis := startRedis88(t)
	_, theirReplica := startRedis88(t)
	theirReplica("CONFIG", "SET", "stream-node-max-entries", "3") // effects must not depend on pack boundaries
	stream := commandtest.Follow(t, addr)
	defer stream.Close()
	n, ourReplica := newSmallPackNode(t), commandtest.ReplicaNode{Node: newSmallPackNode(t)}
	ourReplica.AsReplica(true)
	idle, moment := regexp.MustCompile(`:1[0-9]{12}\b`), regexp.MustCompile(`<now[^>]*>`)
	packs := regexp.MustCompile(`radix-tree-keys" :[0-9]+`)
	seeds, _ := strconv.Atoi(os.Getenv("STREAM_SEEDS"))
	histories := []uint64{153} // trims a stream that is short enough, and whose first pack has no live entry
	for seed := range uint64(cmp.Or(seeds, 8)) {
		histories = append(histories, seed)
	}
	for _, seed := range histories {
		for _, args := range append([][]string{{"DEL", "s"}}, streamHistory(seed, 150)...) {
			about := []any{"seed %d: %q", seed, args}
			n.Ctx.Now = time.Now().UnixMilli()
			ourReplica.Ctx.Now = n.Ctx.Now
			want := redis(args...)
			n.Ctx.Effects.Begin(true)
			dirty := n.Ctx.Stats.Dirty
			got := n.Do(args...)
			require.Equal(t, idle.ReplaceAllString(want.String(), "idle"), idle.ReplaceAllString(got.String(), "idle"), about...)
			info := redis(fullStreamInfo...)
			state := streamState(info)

			n.Ctx.Effects.End(0, commandtest.ByteArgs(args...), n.Ctx.Stats.Dirty != dirty)
			n.Ctx.Effects.EndUnit()
			_, _, effects := n.Ctx.Effects.Take()
			for _, effect := range commandtest.SplitStream(t, effects) {
				if i := slices.Index(effect, "LIMIT"); i >= 0 { // Redis accepts it with = only from a primary
					effect = slices.Delete(effect, i, i+2)
				}
				require.NotContains(t, theirReplica(effect...).String(), "ERR", about...)
			}
			require.Equal(t, state, streamState(n.Do(fullStreamInfo...)), about...)
			require.Equal(t, packs.FindString(info.String()), packs.FindString(n.Do(fullStreamInfo...).String()), about...)
			require.Equal(t, state, streamState(theirReplica(fullStreamInfo...)), about...)

			for _, line := range stream.Take() {
				ourReplica.Apply(0, [][]string{strings.Fields(moment.ReplaceAllString(line, strconv.FormatInt(n.Ctx.Now, 10)))})
			}
			// Redis' own replicas diverge after these commands.
			if args[0] == "XDELEX" && args[2] == "DELREF" || slices.Contains(args, "~") && (slices.Contains(args, "DELREF") || slices.Contains(args, "ACKED")) {
				require.Equal(t, "+OK", ourReplica.Do("RESTORE", "s", "0", redis("DUMP", "s").Str, "REPLACE").String())
			}
			require.Equal(t, state, streamState(ourReplica.Do(fullStreamInfo...)), about...)
		}
		require.Equal(t, "+OK", theirReplica("RESTORE", "s", "0", n.Do("DUMP", "s").Str, "REPLACE").String())
		require.Equal(t, streamState(redis(fullStreamInfo...)), streamState(theirReplica(fullStreamInfo...)))
	}
}

func TestStreamErrorsAgainstRedis88(t *testing.T) {
	_, redis := startRedis88(t)
	n := commandtest.NewNode(t)
	for _, command := range strings.Split(`XADD s 1-1 f v, XGROUP CREATE s g 0, SET str v,
		XCFGSET s, XCFGSET none, XCFGSET str x, XCFGSET s x 1, XCFGSET s IDMP-DURATION, XCFGSET s IDMP-DURATION 0, XCFGSET s IDMP-DURATION x,
		XCFGSET s IDMP-MAXSIZE 10001, XCFGSET s IDMP-MAXSIZE 5 IDMP-MAXSIZE 6,
		XADD s IDMP p i 5-5 f v, XADD s IDMP p i 5-* f v, XADD s IDMP "" i * f v, XADD s IDMP p "" * f v, XADD s IDMPAUTO "" * f v,
		XADD s IDMPAUTO p IDMP p i * f v, XADD s NOMKSTREAM NOMKSTREAM IDMP p, XADD s KEEPREF DELREF * f v, XADD none NOMKSTREAM IDMPAUTO p * f v,
		XTRIM s KEEPREF DELREF MAXLEN 1, XTRIM s MAXLEN 1 IDMP p i, XTRIM s ACKED LIMIT 0,
		XIDMPRECORD s p i 1-2, XIDMPRECORD s "" i 1-1, XIDMPRECORD s p "" 1-1, XIDMPRECORD none p i x, XIDMPRECORD none p i 1, XIDMPRECORD str p i 1,
		XNACK s g x IDS 1 1, XNACK s g FAIL x 1 1, XNACK s g FAIL IDS 0 1, XNACK s g FAIL IDS 2 1, XNACK s g FAIL IDS 1 x, XNACK s g FAIL FORCE FORCE FORCE,
		XNACK s g FAIL FORCE FORCE IDS, XNACK s g FAIL IDS 1 1 RETRYCOUNT -1, XNACK s g FAIL IDS 1 1 RETRYCOUNT x, XNACK s g FAIL IDS 1 1 RETRYCOUNT,
		XNACK s none x IDS 1 x, XNACK none g FAIL IDS 1 1, XNACK str g FAIL IDS 1 1,
		XDELEX none IDS 2 1 x, XDELEX none x 2 1 x, XDELEX s IDS 2 1 x, XDELEX s IDS 0 1, XDELEX s IDS 2 1, XDELEX s IDS 1 1 2, XDELEX s ACKED ACKED IDS 1 1,
		XDELEX str x 1 x, XACKDEL none g IDS 1 x, XACKDEL s none IDS 1 x, XACKDEL s g IDS 1 x, XACKDEL str g x 1 x,
		XREADGROUP GROUP g c STREAMS s +, XREAD STREAMS none +, XREAD STREAMS str +,
		XREAD CLAIM 1 STREAMS s 0, XREADGROUP GROUP g c CLAIM -1 STREAMS s >, XREADGROUP GROUP g c CLAIM x STREAMS s >,
		COMMAND INFO xackdel xdelex xnack xcfgset xidmprecord`, ",") {
		words, ok := resp.SplitWords([]byte(strings.TrimSpace(command)), nil)
		require.True(t, ok, command)
		var args []string
		for _, w := range words {
			args = append(args, string(w))
		}
		if want, got := redis(args...).String(), n.Do(args...).String(); want != got {
			t.Errorf("%q\nours   %s\ntheirs %s", args, got, want)
		}
	}
	for name := range strings.FieldsSeq("xadd xtrim xreadgroup xinfo|stream xackdel xdelex xnack xcfgset xidmprecord") {
		commandtest.DocsEqual(t, name, n.Do("COMMAND", "DOCS", name).Elems[1], redis("COMMAND", "DOCS", name).Elems[1], true)
	}
}

package timeseries_test

import (
	"slices"
	"strings"
	"testing"

	"clusternode/resp"

	"github.com/stretchr/testify/require"
)

const unusualDefaults = "CONFIG SET ts-duplicate-policy sum ts-retention-policy 500 ts-chunk-size-bytes 64 ts-encoding uncompressed " +
	"ts-ignore-max-time-diff 2 ts-ignore-max-val-diff 0.5 ts-compaction-policy avg:10m:1s:3m"

func (n *node) replicate(primary *node) {
	n.do("REPLICAOF", "127.0.0.1", primary.port)
	n.awaitInfo("master_link_status", "up")
}

// content describes all series. Unlike a digest, it has the rules and open buckets, and is the same on Redis.
func (n *node) content() map[string]string {
	all := map[string]string{}
	for _, key := range n.do("KEYS", "*").Elems {
		info := n.try("TS.INFO", key.Str)
		withoutMemory([]string{"TS.INFO"}, &info)
		if !info.IsError() { // Redis reverses the rules when it loads them
			slices.SortFunc(info.Elems[23].Elems, func(a, b resp.Value) int { return strings.Compare(flatten(a), flatten(b)) })
			info.Elems[7].Str = "" // lastTimestamp, which it may not update
		}
		all[key.Str] = flatten(info) + " " + n.run("TS.RANGE "+key.Str+" - + LATEST")
	}
	return all
}

func requireSameSeries(t *testing.T, primary, replica *node) {
	t.Helper()
	require.Equal(t, "1", primary.run("SET s 1; WAIT 1 0"))
	require.Equal(t, primary.content(), replica.content())
	require.Equal(t, "0", replica.info("unexpected_error_replies"))
}

// write sends random commands alone, in transactions and in scripts.
func (w *writer) write(n *node, count int, templates []string) {
	for range count {
		switch w.IntN(6) {
		case 0:
			n.do("MULTI")
			for range 3 {
				n.do(w.command(templates...)...)
			}
			n.do("EXEC")
		case 1:
			n.try(append([]string{"EVAL", "return redis.call(unpack(ARGV))", "0"}, w.command(templates...)...)...)
		default:
			n.try(w.command(templates...)...)
		}
	}
}

func (w *writer) setUp(n *node) {
	for _, template := range writeSetup {
		n.do(w.command(template)...)
	}
}

var automaticWrites = []string{"TS.ADD clock * value", "TS.MADD clock * value n * 1 a next 1", "TS.INCRBY counter 1 [TIMESTAMP *] [LABELS x y]"}

func TestReplicaAndAOFHaveTheSameSeries(t *testing.T) {
	t.Parallel()
	primary := start(t, "--appendonly", "yes", "--appendfsync", "no")
	replica := start(t, "--ts-compaction-policy", "max:1s:0s")
	replica.replicate(primary)
	templates := slices.Concat(sampleWrites, sampleWrites, nanWrites, linkWrites, automaticWrites, []string{"PEXPIRE key 1", "RENAME key key"})
	for round := range *rounds {
		w := newWriter(round)
		require.Equal(t, "OK", primary.run(unusualDefaults))
		w.setUp(primary)
		w.write(primary, 100, templates)
		primary.run("PERSIST a; PERSIST b; PERSIST c; PERSIST d")
		requireSameSeries(t, primary, replica)
		require.Equal(t, primary.run("DEBUG DIGEST"), replica.run("DEBUG DIGEST"))
	}
	want := primary.content()
	for _, load := range []string{"LOADAOF", "RELOAD"} {
		require.Equal(t, "OK", primary.run("CONFIG SET ts-duplicate-policy block ts-compaction-policy min:1s:1s; DEBUG "+load))
		require.Equal(t, want, primary.content(), load)
	}
}

func TestReplicationWithTheModule(t *testing.T) {
	t.Parallel()
	for _, direction := range []string{"from", "to"} {
		t.Run(direction, func(t *testing.T) {
			primary, replica, scratch := startModule(t), start(t), start(t)
			templates := slices.Concat(sampleWrites, automaticWrites)
			// With IGNORE on a destination, the module sends extra replies, and may compare with an outdated sample.
			const defaults = unusualDefaults + "; CONFIG SET ts-ignore-max-time-diff 0"
			if direction == "to" {
				primary, replica = replica, primary
			} else { // Redis replicates neither its defaults nor the time of TS.INCRBY
				replica.run(defaults)
				templates = templates[:len(templates)-1]
			}
			primary.run(defaults)
			digest := func(n *node, key string) string {
				scratch.do("RESTORE", key, "0", n.do("DUMP", key).Str, "REPLACE")
				return scratch.run("DEBUG DIGEST-VALUE " + key)
			}
			for round := range *rounds {
				w := newWriter(round)
				w.setUp(primary)
				w.write(primary, 30, templates)
				replica.replicate(primary) // the first round begins with an RDB file
				w.write(primary, 50, templates)
				requireSameSeries(t, primary, replica)
				for key := range strings.FieldsSeq(primary.run("KEYS *")) {
					require.Equal(t, digest(primary, key), digest(replica, key), key)
				}
			}
		})
	}
}

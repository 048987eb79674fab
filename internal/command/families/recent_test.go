package families

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/resp"
)

// testdata/recent has a file for each server with the commands and options that it
// added after Redis 8.0. Below each command are its reply and its events. ">~" sorts
// the events, and ">-" leaves them out where Valkey's differ from Redis'.
var recentServers = []string{"redis88", "valkey91"}

func recentPath(server string) string { return "testdata/recent/" + server + ".txt" }

// recentOutcome is what the file has below a step.
func recentOutcome(s commandtest.EventStep, reply resp.Value, events []string) []string {
	switch s.Mark {
	case "~":
		slices.Sort(events)
	case "-":
		events = nil
	}
	return append([]string{reply.String()}, events...)
}

func TestRecentCommands(t *testing.T) {
	for _, server := range recentServers {
		t.Run(server, func(t *testing.T) {
			n := commandtest.NewNode(t)
			log := commandtest.ListenTo(n)
			if server == "redis88" {
				n.Ctx.Env.Settings.Notify.Or(int64(core.NotifyOverwritten | core.NotifyTypeChanged))
			}
			primary, replica := commandtest.NewNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
			replica.AsReplica(true)
			replica.Ctx.Now += 12345
			for _, s := range commandtest.ReadEvents(t, recentPath(server)) {
				if s.Args == nil {
					continue
				}
				reply := n.Do(s.Args...)
				if got := recentOutcome(s, reply, log.Take()); !slices.Equal(s.Events, got) {
					t.Errorf("line %d %s\nwant %q\ngot  %q", s.At, s.Head, s.Events, got)
				}
				if db, effects := primary.EffectsOf(s.Args...); len(effects) > 0 {
					replica.Apply(db, effects)
					require.Equal(t, primary.Contents(0), replica.Contents(0), "line %d %s", s.At, s.Head)
				}
			}
		})
	}
}

// A primary may send forms that it would refuse from a client.
func TestFormsOnlyFromPrimary(t *testing.T) {
	for _, c := range []struct{ command, query, want string }{
		{"MSETEX 1 k v EX 10 PXAT 9999999999999", "PEXPIRETIME k", ":9999999999999"},
		{"HSETEX h EX 10 PXAT 9999999999999 FIELDS 1 f v", "HPEXPIRETIME h FIELDS 1 f", "*[:9999999999999]"},
		{"HSETEX h KEEPTTL KEEPTTL FIELDS 1 f v", "HGET h f", `$"v"`},
		{"HSETEX h PXAT 99999999999999 FIELDS 1 f v", "HPEXPIRETIME h FIELDS 1 f", "*[:99999999999999]"},
		{"HSETEX h PXAT 9000000000000000000 FIELDS 1 f v", "HPEXPIRETIME h FIELDS 1 f", "*[:281474976710655]"},
	} {
		n := commandtest.NewNode(t)
		require.True(t, n.Do(strings.Fields(c.command)...).IsError(), c.command)
		n.AsReplica(true)
		require.False(t, n.Do(strings.Fields(c.command)...).IsError(), c.command)
		require.Equal(t, c.want, n.Do(strings.Fields(c.query)...).String(), c.command)
	}
}

// Redis 8.8 sends both the old value and the error.
func TestSetGetWithBadDigestRepliesOnce(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "k", "v")
	require.Equal(t, "-ERR must be exactly 16 hexadecimal characters\r\n", n.Raw("SET", "k", "w", "IFDEQ", "x", "GET"))
}

func TestFieldsCannotSeparateOptionFromValue(t *testing.T) {
	n := commandtest.NewNode(t)
	require.True(t, n.Do("HSETEX", "h", "EX", "FIELDS", "1", "f", "v", "100").IsError())
	require.Equal(t, ":0", n.Do("EXISTS", "h").String())
}

func TestIncrexFloatsInRESP3(t *testing.T) {
	n := commandtest.NewNode(t)
	n.W.Proto = 3
	require.Equal(t, "*2\r\n,0.1\r\n,0.1\r\n", n.Raw("INCREX", "k", "BYFLOAT", "0.1"))
	require.Equal(t, "*2\r\n,0.1\r\n,0\r\n", n.Raw("INCREX", "k", "BYFLOAT", "1", "UBOUND", "1"))
}

func TestLargeCountedUnionIsReplicatedInParts(t *testing.T) {
	n, replica := commandtest.NewNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
	replica.AsReplica(true)
	add := []string{"SADD", "s"}
	for i := range 2500 {
		add = append(add, strconv.Itoa(i))
	}
	replica.Apply(n.EffectsOf(add...))
	db, effects := n.EffectsOf("ZUNIONSTORE", "s", "1", "s", "WEIGHTS", "0.1", "AGGREGATE", "COUNT")
	require.Len(t, effects, 6) // MULTI, DEL, three ZADDs and EXEC
	replica.Apply(db, effects)
	require.Equal(t, n.Contents(0), replica.Contents(0))
}

// Redis 8.8 and Valkey remove an operand that spells GET from the SET that they replicate.
func TestSetFromPrimaryWithoutOperand(t *testing.T) {
	const kept, none = ":9999999999999", ":-1"
	for _, c := range []struct{ old, options, expiry string }{
		{"get", "IFEQ", none},
		{"old", "IFNE", none},
		{"get", "IFEQ KEEPTTL", kept},
		{"get", "IFEQ XX KEEPTTL", kept},
		{"get", "KEEPTTL IFEQ", kept},
		{"old", "IFEQ IFEQ old", none},
		{"KEEPTTL", "IFNE KEEPTTL", kept},
		{"KEEPTTL", "IFEQ KEEPTTL", none}, // this is the operand
	} {
		n := commandtest.NewNode(t)
		n.Do("SET", "k", c.old, "PXAT", kept[1:])
		n.AsReplica(true)
		require.Equal(t, "+OK", n.Do(strings.Fields("SET k new "+c.options)...).String(), c)
		require.Equal(t, `$"new"`, n.Do("GET", "k").String(), c)
		require.Equal(t, c.expiry, n.Do("PEXPIRETIME", "k").String(), c)
		require.True(t, n.Do("SET", "k", "v", "IFEQ", "new", "UNKNOWN").IsError())
	}
	require.True(t, commandtest.NewNode(t).Do("SET", "k", "v", "IFEQ").IsError())
}

// A result that deletes its destination must not be replicated with the new option either.
func TestEmptyResultsAreReplicatedAsDel(t *testing.T) {
	for _, line := range []string{
		"GEOSEARCHSTORE d g BYPOLYGON 3 0 0 0 1 1 1",
		"GEOSEARCHSTORE d missing BYPOLYGON 3 0 0 0 1 1 1",
		"ZINTERSTORE d 2 g missing AGGREGATE COUNT",
		"BITOP ONE d missing",
	} {
		n := commandtest.NewNode(t)
		n.Do("GEOADD", "g", "50", "50", "far")
		n.Do("SET", "d", "old")
		_, effects := n.EffectsOf(strings.Fields(line)...)
		require.Equal(t, [][]string{{"DEL", "d"}}, effects, line)
		_, effects = n.EffectsOf(strings.Fields(line)...)
		require.Empty(t, effects, line)
	}
}

package families

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
)

// On a replica, keys whose time has passed are there for the primary, which has not
// deleted them yet, and for nobody else.
func TestExpiredKeysOnReplica(t *testing.T) {
	n := commandtest.NewNode(t)
	log := commandtest.ListenTo(n)
	n.Do("SET", "k", "5", "PX", "10")
	n.Do("SADD", "s", "a")
	n.Do("PEXPIRE", "s", "10")
	n.Ctx.Now += 11
	log.Take()
	n.AsReplica(false)
	for _, read := range [][]string{{"GET", "k"}, {"SMEMBERS", "s"}, {"TTL", "k"}, {"TYPE", "k"}, {"DUMP", "k"}, {"KEYS", "*"}, {"RANDOMKEY"}} {
		v := n.Do(read...)
		require.True(t, v.Null || v.Str == "-2" || v.Str == "none" || v.Str == "" && len(v.Elems) == 0, "%s: %v", read, v)
	}
	require.Equal(t, "0", n.Do("EXISTS", "k", "s").Str)
	require.Equal(t, 2, n.KS.DBSize(0), "reads remove nothing")
	for _, e := range log.Take() {
		require.Contains(t, e, "keymiss", "and nothing expires")
	}
	n.AsReplica(true)
	require.Equal(t, "6", n.Do("INCR", "k").Str)
	require.Equal(t, "1", n.Do("SADD", "s", "b").Str)
	require.Equal(t, "2", n.Do("SCARD", "s").Str)
	require.Equal(t, "2", n.Do("DEL", "k", "s").Str)
	require.Zero(t, n.KS.DBSize(0))
}

// A time that has passed is set on a replica; the key goes when the primary says so.
func TestPastTimesOnReplica(t *testing.T) {
	n := commandtest.NewNode(t)
	n.AsReplica(true)
	n.Do("SET", "a", "1")
	n.Do("HSET", "h", "f", "1", "g", "2")
	n.Do("PEXPIREAT", "a", "1")
	n.Do("GETEX", "a", "PXAT", "2")
	n.Do("HPEXPIREAT", "h", "1", "FIELDS", "1", "f")
	require.Equal(t, "2", n.Do("PEXPIRETIME", "a").Str)
	require.Equal(t, "1", n.Do("HGET", "h", "f").Str)
	require.Equal(t, "1", n.Do("HSETEX", "h", "PXAT", "1", "FIELDS", "1", "x", "3").Str)
	require.Equal(t, "3", n.Do("HLEN", "h").Str)
	n.AsReplica(false)
	require.True(t, n.Do("GET", "a").Null)
	require.True(t, n.Do("HGET", "h", "f").Null)
	require.Len(t, n.Do("HKEYS", "h").Elems, 1)
	n.AsReplica(true)
	n.Do("HSET", "h", "f", "2")
	n.Do("HDEL", "h", "x")
	n.AsReplica(false)
	require.Len(t, n.Do("HKEYS", "h").Elems, 2)
}

// Whoever may write to a replica removes what has expired; that is no effect.
func TestWritesOnReplica(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "a", "5", "PX", "10")
	n.Do("HSET", "h", "f", "1", "g", "2")
	n.Do("HPEXPIRE", "h", "10", "FIELDS", "1", "f")
	n.Ctx.Now += 11
	n.AsReplica(false)
	require.Equal(t, "1", n.Do("INCR", "a").Str)
	require.Equal(t, "1", n.Do("HINCRBY", "h", "f", "1").Str)
}

// What a primary trimmed is trimmed, whatever limit its client gave.
func TestLimitFromPrimary(t *testing.T) {
	n := commandtest.NewNode(t)
	for _, id := range []string{"1-1", "1-2", "1-3"} {
		n.Do("XADD", "s", id, "a", "1")
	}
	require.True(t, n.Do("XTRIM", "s", "MAXLEN", "=", "1", "LIMIT", "1").IsError())
	n.AsReplica(true)
	require.Equal(t, "2", n.Do("XTRIM", "s", "MAXLEN", "=", "1", "LIMIT", "1").Str)
	require.Equal(t, "2-1", n.Do("XADD", "s", "MAXLEN", "=", "0", "LIMIT", "1", "2-1", "a", "1").Str)
	require.Equal(t, "0", n.Do("XLEN", "s").Str)
}

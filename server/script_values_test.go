package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestTimeIsFrozenInScriptsAndTransactions(t *testing.T) {
	t.Parallel()
	c := startNode(t, false).dial()
	const record = luaSpin + `for i = 1, 2 do redis.call('SADD', KEYS[1], table.concat(redis.call('TIME'), '.')) spin(2) end`
	for _, want := range []string{":1", ":2"} {
		c.do("EVAL", record, "1", "times")
		require.Equal(t, want, c.do("SCARD", "times"))
	}
	for _, want := range []string{":3", ":4"} {
		c.do("MULTI")
		c.do("EVAL", record, "1", "times")
		c.do("EVAL", record, "1", "times")
		c.do("EXEC")
		require.Equal(t, want, c.do("SCARD", "times"))
	}
}

// Lua prints numbers with 14 digits.
func TestCursorsSurviveLuaNumbers(t *testing.T) {
	t.Parallel()
	const walk = `
		for i = 1, 600 do
			redis.call('HSET', '{a}h', 'm' .. i, 1) redis.call('SADD', '{a}s', 'm' .. i) redis.call('ZADD', '{a}z', i, 'm' .. i)
			redis.call('SET', '{a}' .. i, 1)
		end
		for _, args in ipairs{{'SCAN'}, {'HSCAN', '{a}h'}, {'SSCAN', '{a}s'}, {'ZSCAN', '{a}z'}} do
			local last, steps = #args + 1, 0
			args[last] = '0'
			repeat
				local cursor = redis.call(unpack(args))[1]
				args[last], steps = tostring(tonumber(cursor)), steps + 1
				assert(args[last] == cursor, args[1] .. ' ' .. cursor)
			until cursor == '0'
			assert(steps > 1, args[1])
		end
		return 1`
	require.Equal(t, ":1", startNode(t, false).dial().do("EVAL", walk, "1", "{a}"))

	n := startPinnedNode(t, 1)
	c := n.dial()
	n.c = c
	form(t, testserver.Shards(1), n)
	awaitOpen(t, n)
	for _, db := range []string{"0", "3"} {
		require.Equal(t, "+OK", c.do("SELECT", db))
		require.Equal(t, ":1", c.do("EVAL", walk, "1", "{a}"), "database %s", db)
	}
}

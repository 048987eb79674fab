//go:build integration

package proxied

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// iteration is one scan. Its steps take turns at running alone, in a transaction and in a script.
type iteration struct {
	command  []string
	cursor   string
	steps    int
	seen     map[string]bool
	repeated int
}

func (it *iteration) step(c *conn) {
	do := func(args ...string) testserver.Value {
		v, err := c.Do(args...)
		require.NoError(c.t, err)
		return v
	}
	args := slices.Concat(it.command, []string{it.cursor, "COUNT", "20"})
	var page testserver.Value
	switch it.steps++; it.steps % 3 {
	case 0:
		page = do(args...)
	case 1:
		do("MULTI")
		do(args...)
		page = do("EXEC").Elems[0]
	default:
		const asNumber = "local page = redis.call(unpack(ARGV)) return {tostring(tonumber(page[1])), page[2]}"
		page = do(append([]string{"EVAL", asNumber, "0"}, args...)...)
	}
	it.cursor = page.Elems[0].Str
	for _, e := range page.Elems[1].Elems {
		if it.seen[e.Str] {
			it.repeated++
		} else if strings.HasPrefix(e.Str, "k") {
			it.seen[e.Str] = true
		}
	}
}

func TestScansSurviveChangesOfOwner(t *testing.T) {
	t.Parallel()
	const elements = 1000
	nodes := form(t, 3)
	db := nodes.databaseOn(2)
	pool := []*conn{nodes[0].client(db), nodes[1].client(db)}
	_, err := pool[0].Do("EVAL", `for i = 1, ARGV[1] do
		local k = 'k' .. i
		redis.call('SET', k, 1) redis.call('HSET', 'h', k, 1) redis.call('SADD', 's', k) redis.call('ZADD', 'z', 1, k)
	end`, "0", strconv.Itoa(elements))
	require.NoError(t, err)

	owner, other := nodes[2], nodes[1]
	for moves := range 3 {
		var scans []*iteration
		for _, command := range []string{"SCAN", "HSCAN h", "SSCAN s", "ZSCAN z"} {
			scans = append(scans, &iteration{command: strings.Fields(command), cursor: "0", seen: map[string]bool{}})
		}
		for range moves {
			for _, it := range scans {
				for range 10 {
					it.step(pool[it.steps%2])
				}
			}
			nodes.move(slots.OfDatabase(db), owner, other)
			owner, other = other, owner
		}
		for _, it := range scans {
			for it.steps == 0 || it.cursor != "0" {
				it.step(pool[it.steps%2])
			}
			require.Equal(t, elements, len(it.seen), "%s with %d moves", it.command, moves)
			require.Equal(t, moves > 0, it.repeated > 0, "%s with %d moves", it.command, moves)
		}
	}
}

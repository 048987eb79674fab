package difftest

import (
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// sent makes what take returns of lines, each behind its database.
func sent(lines ...string) testserver.Value {
	v := testserver.Value{Type: '*'}
	for _, line := range lines {
		w := strings.Fields(line)
		if w[0] == "MULTI" || w[0] == "EXEC" {
			v.Elems = append(v.Elems, words("", w))
		} else {
			v.Elems = append(v.Elems, words(w[0], w[1:]))
		}
	}
	return v
}

func TestStreamHistory(t *testing.T) {
	h, err := Parse("oracle redis\ncluster\n0 SET a 1\n1 CLIENT kill ID 1\n0 Debug Reload\n0 cluster info\n0 SPOP s\n0 XCLAIM s g c 0 1\n0 debug object a\n")
	require.NoError(t, err)
	got := streamHistory(h)
	require.Equal(t, "oracle redis\nproto 2\nstream\n0 SET a 1\n0 debug object a\n", got.Format())
	again, err := Parse(got.Format())
	require.NoError(t, err)
	require.Equal(t, got, again)
}

// Streams are equal if their commands are, but for clocks, chance and order where there is none.
func TestStreamRules(t *testing.T) {
	set, pop, walk := Step{Args: []string{"SET"}}, Step{Args: []string{"spop"}}, Step{Args: []string{"KEYS"}}
	for _, c := range []struct {
		st           Step
		mine, theirs []string
		equal        bool
	}{
		{set, []string{"0 SET a 1"}, []string{"0 SET a 1"}, true},
		{set, []string{"0 SET a 1"}, []string{"0 SET a 2"}, false},
		{set, []string{"0 SET a 1"}, []string{"1 SET a 1"}, false},
		{set, []string{"0 SET a 1"}, nil, false},
		{set, []string{"0 PEXPIREAT a 1700000000123"}, []string{"0 PEXPIREAT a 1700000001000"}, true},
		{set, []string{"0 PEXPIREAT a 1700000000123"}, []string{"0 PEXPIREAT a 1700000100000"}, false},
		{set, []string{"0 XADD s 1700000000123-0 a 1"}, []string{"0 XADD s 1700000001000-1 a 1"}, true},
		{set, []string{"0 INCRBY a 5"}, []string{"0 INCRBY a 6"}, false},
		{pop, []string{"0 SREM s a b"}, []string{"0 SREM s c d"}, true},
		{pop, []string{"0 SREM s a b"}, []string{"0 SREM s c"}, false},
		{walk, []string{"0 DEL a", "0 DEL b"}, []string{"0 DEL b", "0 DEL a"}, true},
		{set, []string{"0 DEL a", "0 DEL b"}, []string{"0 DEL b", "0 DEL a"}, false},
		{set, []string{"0 HSETEX h KEEPTTL FIELDS 1 f 2"}, []string{"0 HSET h f 2"}, true},
		{set, []string{"0 BITFIELD b OVERFLOW fail INCRBY u2 100 9"}, nil, true},
		{set, []string{"MULTI", "0 DEL b", "0 BITFIELD b OVERFLOW fail INCRBY u2 100 9", "EXEC"}, []string{"0 DEL b"}, true},
	} {
		var order looseness
		why := streamRule(c.st, order.anyOrder(c.st))(plainEffects(sent(c.mine...)), plainEffects(sent(c.theirs...)))
		require.Equal(t, c.equal, why == "", "%q %q", c.mine, c.theirs)
	}
}

//go:build integration

package proxied

import (
	"crypto/sha1"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestTransactionFindsScriptsAfterMigration(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	db := nodes.databaseOn(2)
	c := nodes[0].client(db)
	do := func(args ...string) string {
		v, err := c.Do(args...)
		require.NoError(t, err)
		return v.Str
	}
	exec := func(shas ...string) (results []string) {
		do("MULTI")
		for _, sha := range shas {
			do("EVALSHA", sha, "0")
		}
		v, err := c.Do("EXEC")
		require.NoError(t, err)
		for _, e := range v.Elems {
			results = append(results, fmt.Sprintf("%.8s", e.Str))
		}
		return results
	}
	require.Equal(t, "1", do("EVAL", "return 1", "0"))
	evaluated, loaded := fmt.Sprintf("%X", sha1.Sum([]byte("return 1"))), do("SCRIPT", "LOAD", "return 2")
	nodes.move(slots.OfDatabase(db), nodes[2], nodes[1])
	require.Equal(t, []string{"1", "2", "1"}, exec(evaluated, loaded, evaluated))
	require.Equal(t, "OK", do("SCRIPT", "FLUSH"))
	require.Equal(t, []string{"NOSCRIPT"}, exec(evaluated))
}

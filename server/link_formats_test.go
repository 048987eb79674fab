package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRDBVersionFollowsTheReplica(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--repl-diskless-sync-delay", "0")
	require.Equal(t, ":1", n.dial().do("HSETEX", "h", "EX", "100000", "FIELDS", "1", "f", "v"))
	for _, c := range []struct {
		replconf  []string
		signature string
	}{
		{nil, "REDIS0012"},
		{[]string{"version", "8.1.1"}, "REDIS0012"},
		{[]string{"version", "9.1.0"}, "VALKEY080"},
		{[]string{"capa", "redis-rdb", "version", "9.0.0"}, "REDIS0012"},
	} {
		require.Equal(t, c.signature, string(n.attach(c.replconf...).rdb[:9]), c.replconf)
	}
}

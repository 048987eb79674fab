//go:build oracle

package searchtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestRedisReplicaIgnoresDefinitions(t *testing.T) {
	t.Parallel()
	redis, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	primary := startNode(t)
	primary.script(defineBooks + "; HSET book:1 title a")
	replica := testserver.Start(t, redis, testserver.Options{Args: []string{"--replicaof", "127.0.0.1", primary.Port, "--propagation-error-behavior", "panic"}})
	require.Equal(t, "1", primary.line("WAIT 1 0").Str)
	primary.script("MULTI; FT.CREATE b SCHEMA a TAG; SET k v; EXEC; FT.DROPINDEX books DD")
	require.Equal(t, "1", primary.line("WAIT 1 0").Str)
	keys, err := replica.Do("KEYS", "*")
	require.NoError(t, err)
	require.Equal(t, `*[$"k"]`, keys.String())
}

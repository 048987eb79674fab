//go:build oracle

package managed

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestRedisEnforcesTheRules(t *testing.T) {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	conn, err := testserver.Start(t, bin, testserver.Options{}).Dial()
	require.NoError(t, err)
	defer conn.Close()
	probes := map[string]string{
		"psync": "psync ? -1", "migrate": "migrate h 1 k 0 1", "dump": "dump k", "scan": "scan 0", "monitor": "monitor",
		"config|get": "config get port", "client|pause": "client pause 1", "client|tracking": "client tracking on",
		"command|getkeys": "command getkeys get k", "psubscribe": "psubscribe p", "select|0": "select 0", "select|1": "select 1",
	}
	for _, s := range Services() {
		reply, err := conn.Do(append([]string{"ACL", "SETUSER", s.Name, "on", ">password"}, s.Rules()...)...)
		require.NoError(t, err)
		require.Equal(t, "OK", string(reply.Str), s.Name)
		assert.True(t, s.Denies("psync") && s.Denies("migrate"), s.Name)
		for name, line := range probes {
			reply, err := conn.Do(append([]string{"ACL", "DRYRUN", s.Name}, strings.Fields(line)...)...)
			require.NoError(t, err)
			assert.Equal(t, s.Denies(name), string(reply.Str) != "OK", "%s: %s: %s", s.Name, line, string(reply.Str))
		}
	}
}

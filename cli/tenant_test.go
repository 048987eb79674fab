package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTenantUsage(t *testing.T) {
	for line, want := range map[string]string{
		"add": "usage:", "drop a": "usage:", "add A": "invalid tenant name", "add a --maxmemory 100": "at least 1mb", "set a": "needs a setting",
		"set a --sharded": "does not take --sharded", "remove a --maxclients 1": "does not take --maxclients", "add a --new-file -": "one line",
	} {
		got := runWith(t, "\n", nil, strings.Fields("tenant 127.0.0.1:1 "+line)...)
		require.Equal(t, exitUsage, got.status, line)
		require.Contains(t, got.err, want, line)
	}
}

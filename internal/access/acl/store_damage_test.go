package acl

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/bitflip"
)

func TestFlippedBitsInACLFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "users.acl")
	require.NoError(t, os.WriteFile(path, []byte("user app on nopass ~app1 +get\n"), 0o600))
	s := openStore(t, "--aclfile", path)
	require.NoError(t, s.saveACLFile())
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	start := func(text string) error {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return new(Store).Open(s.cfg, s.log, s.table)
	}
	for offset, damaged := range bitflip.EveryByte(content) {
		require.ErrorContains(t, start(string(damaged)), fmt.Sprintf("at offset %d,", offset))
	}
	oneBit := strings.Replace(string(content), "app1", "app3", 1)
	require.Error(t, start(oneBit))
	require.NoError(t, s.loadACLFile(), "ACL LOAD accepts the edit")
	require.NoError(t, start(oneBit))
	require.NoError(t, s.saveACLFile())
	require.NoError(t, start(strings.Replace(oneBit, "+get", "+set", 1)))
}

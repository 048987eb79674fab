package config

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/bitflip"
)

func TestFlippedBitsInSentinelState(t *testing.T) {
	path := writeFile(t, "s.conf", "")
	c, _ := loadSentinel(t, path)
	lines := []string{"sentinel monitor m 10.0.0.1 6379 2", "sentinel known-replica m 10.0.0.2 6379",
		"sentinel myid " + strings.Repeat("a", 40), "sentinel leader-epoch m 4", "sentinel current-epoch 5"}
	_, err := c.RewriteSentinel(func() []string { return lines })
	require.NoError(t, err)
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	for offset, damaged := range bitflip.EveryByte(content) {
		if offset >= bytes.Index(content, []byte("sentinel myid")) {
			require.NoError(t, os.WriteFile(path, damaged, 0o600))
			require.ErrorContains(t, c.CheckSentinelFile(), fmt.Sprintf("at offset %d,", offset))
		}
	}
	for old, edit := range map[string]string{"6379 2": "6379 3", "10.0.0.2": "10.0.0.3", "epoch 5": "epoch 50"} {
		require.NoError(t, os.WriteFile(path, bytes.Replace(content, []byte(old), []byte(edit), 1), 0o600))
		require.NoError(t, c.CheckSentinelFile(), edit)
	}
}

//go:build oracle

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// Redis does not tell what its file has.
func TestRefusalLeavesTheFileOfRedis(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	s := startFiledSource(t, bin)
	s.requireExactRewrites()

	elsewhere := []string{"XDG_STATE_HOME=" + t.TempDir()}
	s.cutOver()
	doAll(t, s.node, "CONFIG REWRITE")
	require.Contains(t, s.allowWrites(elsewhere), "Check the configuration file")
	require.Contains(t, s.text(), "min-replicas-to-write 1000000", "without the record, nothing is rewritten")

	s.restart()
	require.NotContains(t, s.allowWrites(elsewhere), "Check the configuration file")
	require.NotContains(t, s.text(), "min-replicas-to-write 1000000")

	s.cutOver()
	doAll(t, s.node, "CONFIG REWRITE; CONFIG RESETSTAT")
	require.Contains(t, s.allowWrites(s.env), "Check the configuration file")
}

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestSyncWarnsIfOnlyTheSourceCompressesLists(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	sync := func() string {
		source.reopen()
		got := run(t, "sync", target.addr(), "--from", source.addr(), "--cutover", "--yes", "--replace")
		require.Zero(t, got.status, got)
		return got.out + got.err
	}
	const warning = "compresses lists"
	source.on(source.servers[0], "RPUSH queue a b c")
	require.NotContains(t, sync(), warning)

	source.on(source.servers[0], "CONFIG SET list-compress-depth 2")
	require.Regexp(t, warning+"(?s).*list-compress-depth 2", sync())

	target.on(target.servers[0], "CONFIG SET list-compress-depth 2")
	require.NotContains(t, sync(), warning)
}

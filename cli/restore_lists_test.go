package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// fillQueues writes 30 MB of lists that compress well.
func (d *syncSide) fillQueues() {
	jobs := slices.Repeat([]any{strings.Repeat("job ", 250)}, 500)
	for i := range 60 {
		require.NoError(d.t, d.client.RPush(d.t.Context(), fmt.Sprint("queue:", i), jobs...).Err())
	}
}

func TestDryRunCountsCompressedLists(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startSyncSide(t, 0, 0), t.TempDir()
	source.fillQueues()
	succeed(t, "backup", source.addr(), "--to", dir)
	for _, values := range []string{"no", "yes"} {
		target := startSmallSide(t, 0, smallNode(values)...)
		restore := []string{"restore", target.addr(), "--from", dir}
		require.Contains(t, run(t, append(restore, "--dry-run")...).err, "the data does not fit")
		target.onPrimaries("CONFIG", "SET", "list-compress-depth", "1")
		require.True(t, dryThenReal(t, func() string { return "" }, restore...).Fits)
	}
}

func TestRestoreSetsSharedListCompressionFirst(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startSyncSide(t, 3, 0, sharingNode...), t.TempDir()
	succeed(t, "configure", source.addr(), "--yes", "list-compress-depth 1")
	source.fillQueues()
	succeed(t, "backup", source.addr(), "--to", dir)

	target := startSmallSide(t, 3, append(sharingNode, "--maxmemory", "8mb")...)
	restore := []string{"restore", target.addr(), "--from", dir}
	require.Contains(t, run(t, append(restore, "--no-settings", "--dry-run")...).err, "the data does not fit")
	dry := run(t, append(restore, "--dry-run")...)
	succeed(t, append(restore, "--yes")...)
	succeed(t, "compare", source.addr(), target.addr())
	require.Zero(t, dry.status, dry)
}

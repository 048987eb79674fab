//go:build integration

package cli

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestSyncSurvivesFailures(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	source, target := startSyncSide(t, 3, 1), startSyncSide(t, 4, 1)
	source.onPrimaries("FUNCTION", "LOAD", syncTestLibrary)
	for i := range 200 {
		require.NoError(t, source.client.Set(t.Context(), fmt.Sprint("key", i), i, time.Duration(i)*time.Hour).Err())
	}
	stop := source.write()
	defer stop()
	r := startSync(t, target, source, "--cutover")
	r.sayYes()
	r.await("synced", "")

	source.onPrimaries("CLIENT", "KILL", "TYPE", "replica")
	r.await("notice", "continuing at offset")
	r.await("notice", "continuing at offset")
	e := r.await("notice", "continuing at offset")
	for _, shard := range e.Shards {
		require.Equal(t, 1, shard.Copies)
	}
	source.failOver()
	r.await("notice", "continuing at offset")

	target.failOver()
	r.await("notice", "copying the shard again")
	target.onPrimaries("CLIENT", "KILL", "TYPE", "normal")
	source.do(source.withRole("master")[0], "FLUSHALL")

	r.sayYes()
	e = r.await("cutover", "")
	require.Zero(t, r.wait())
	require.NotZero(t, e.PauseEnds)
	require.Equal(t, source.contents(), target.contents())
	for _, s := range target.servers {
		require.NotContains(t, target.do(s, "CONFIG", "GET", "import-mode").String(), "yes")
	}
	for _, s := range source.servers {
		require.Contains(t, source.do(s, "CONFIG", "GET", "min-replicas-to-write").String(), "1000000")
	}
	source.reopen()
}

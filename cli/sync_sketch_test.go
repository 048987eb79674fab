package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
)

func TestCutoverCopiesInexactSketchesAgain(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	r := startSync(t, target, source, "--cutover", "--pause", "600000")
	r.sayYes()
	r.await("synced", "")
	source.on(source.servers[0], `TOPK.RESERVE a 2; TOPK.ADD a x; RENAME a b; SET a text; COPY b c DB 1; EXPIRE b 9000;
		TDIGEST.CREATE d; TDIGEST.ADD d 1; MOVE d 1; CMS.INITBYDIM m 2 2; CMS.INCRBY m x 9999999999; SELECT 2; SET done 1`)
	target.awaitInfo(target.servers[0], "db2", client.InfoField(source.do(source.servers[0], "INFO", "keyspace").Str, "db2"))
	// These writes stand for the drift from a Redis source.
	target.on(target.servers[0], "CLIENT IMPORT-WATCH drift ON; TOPK.ADD b y; SELECT 1; TOPK.ADD c z; TDIGEST.ADD d 2")
	r.sayYes()
	r.await("cutover", "")
	require.Zero(t, r.wait())
	requireSameData(t, source, target)
}

package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
)

// A save begins, a slot is imported, the log fails, and then the save ends.
func TestOlderSaveDoesNotReplaceAStoppedImportLog(t *testing.T) {
	nodes := startImport(t, 2)
	source, target := nodes[0], nodes[1]
	log, dump := stallfs.New(), stallfs.For(".rdb")
	log.FS = dump
	target.restartOn(t, log)
	migrateAtomically(t, source, target, "b")
	endSave := dump.Syncs.Stall(t)
	require.Contains(t, target.do("BGSAVE"), "Background saving")
	poll.Until(t, dump.Syncs.Reached)
	migrateAtomically(t, source, target, "c")
	log.Writes.Fails.Store(true)
	require.Equal(t, "+OK", target.do("SET", "a", "x"))
	poll.Until(t, func() bool { return !target.s.aof.writeLog.On() })
	log.Writes.Fails.Store(false)
	endSave()
	poll.Contains(t, "rdb_bgsave_in_progress:0", func() string { return target.do("INFO", "persistence") })
	crashAndStart(t, target)
	target.eventually(t, `$"saved"`, "GET", "c")
}

package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/replay"
	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testrun"
)

func TestArchiveBeforeWaitsForPendingUploads(t *testing.T) {
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.time = time.Now().Add(10 * time.Second).UnixMilli()
	w.base("a=1")
	w.segment("INCR a")
	files, err := store.OpenStreaming(store.Location{URL: "file://" + r.archive})
	require.NoError(t, err)
	access := &topology.Access{Ctx: t.Context(), Note: func(text string, _ ...any) {
		if strings.HasPrefix(text, "Waiting") {
			w.segment("SET b pending", "SET c later")
		}
	}}
	silent := func(string) (func(int64, int64), func()) { return func(int64, int64) {}, func() {} }
	archive := &backup.Archive{Store: files, Step: silent, Before: time.UnixMilli(w.time + 1500)}
	v, err := archive.Verify(access, replay.Loader{}, 0)
	require.NoError(t, err)
	require.Empty(t, v.Problems)
	require.Equal(t, 2, v.Replays[0].Keys)
}

func TestArchiveBeforeFailsInAGapWithLostWrites(t *testing.T) {
	testrun.Tier2(t)
	for name, continues := range map[string]func(next *branchWriter){
		"the primary kept running":  func(*branchWriter) {},
		"a replica took over":       func(next *branchWriter) { next.Parent, next.ReplID = next.ReplID, "new" },
		"an unrecorded primary ran": func(next *branchWriter) { next.Parent, next.ReplID = "unrecorded", "new" },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRestoreTarget(t)
			w := newBranch(t, r.archive, "0-16383")
			w.base("a=1")
			w.segment("INCR a")
			w.Folder.Branch = strings.Repeat("e", len(w.Shard))
			w.time += 20_000
			w.offset += 1000 // these writes did not fit into the spool
			w.Began, w.Time = w.time, w.time
			w.Fork, w.Offset = w.offset, w.offset
			continues(w)
			w.base("a=50")
			w.segment("INCR a")

			require.Contains(t, r.restore(exitProblems, "--at before:"+archiveTime(15_000)).err, archiveTime(1000))
			r.restore(exitOK, "--at before:"+archiveTime(1000))
			require.Equal(t, "2,,", r.abc())
		})
	}
}

func TestArchiveBeforeFailsInAGapDuringWhichSlotsMigrated(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	source, target := newBranch(t, r.archive, "0-16383"), newBranch(t, r.archive, "15495")
	source.base("a=1")
	source.segment("INCR a")
	source.After, source.Generation = source.Folder.Branch, 1
	source.Folder.Branch = strings.Repeat("e", len(source.Shard))
	source.Slots.Subtract(&target.Slots.Set)
	source.offset += 1000 // these writes did not fit into the spool
	for _, w := range []*branchWriter{source, target} {
		w.time += 20_000
		w.Began, w.Time = w.time, w.time
		w.Fork, w.Offset = w.offset, w.offset
		w.base("a=50")
		w.segment("PING")
	}
	before := "--slots 15495 --at before:" + archiveTime(15_000)
	require.Contains(t, r.restore(exitProblems, before).err, archiveTime(1000))

	source.Restarted = true // it was down, and has returned after a repair
	source.base()
	r.restore(exitOK, before)
	require.Equal(t, "2,,", r.abc())
}

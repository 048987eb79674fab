package cli

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/testrun"
)

// failOver begins a branch that continues the last one after a pause.
func (w *branchWriter) failOver(pause time.Duration) {
	w.Parent, w.After = w.ReplID, w.Folder.Branch
	w.Generation++
	w.ReplID = fmt.Sprintf("%016x", w.Generation)
	w.Folder.Branch = w.ReplID
	w.time += pause.Milliseconds()
	w.Began, w.Time = w.time, w.time
	w.Fork, w.Offset = w.offset, w.offset
	w.put(w.Name(), format.EncodeManifest(w.Name(), &w.Layout))
}

func TestArchiveRestoreWarnsInThePauseAfterACrash(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.base("a=1")
	w.segment("INCR a")
	w.failOver(5 * time.Second)
	w.segment("INCR a")
	got := r.restore(exitOK, "--at "+archiveTime(3000))
	require.Contains(t, got.out+got.err, "stopped uploading after "+archiveTime(1000))
	for _, options := range []string{"", "--at " + archiveTime(1000)} {
		got = r.restore(exitOK, "--replace "+options)
		require.NotContains(t, got.out+got.err, "primary of slots")
	}
}

func TestArchiveRestoreAfterTwoPrimariesHaveRun(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	survivor := newBranch(t, r.archive, "0-16383")
	survivor.Standalone = true
	survivor.IdleInterval = time.Since(time.UnixMilli(archiveEpoch)).Milliseconds() // its next mark is not overdue
	survivor.base("a=1")
	survivor.segment("SET a survivor")
	stale := *survivor
	stale.failOver(time.Second)
	stale.segment("SET a stale")
	got := r.restore(exitOK, "")
	require.Contains(t, got.out+got.err, "may still be running")

	end := format.Name{Folder: stale.Folder, Kind: format.EndManifest}
	stale.put(end, format.EncodeManifest(end, &format.End{Reason: format.Demoted, Offset: stale.offset}))
	require.Contains(t, r.restore(exitProblems, "--replace").err, "Try again after")
	r.inspect(exitOK, "verify")
	got = r.restore(exitOK, "--replace --at latest")
	require.Contains(t, got.out+got.err, "became a replica at "+archiveTime(3000))
	require.Equal(t, "stale", r.do("GET a").Str)
	r.restore(exitOK, "--replace --at before:"+archiveTime(4000))

	survivor.segment("SET b 1", "SET b 2")
	got = r.restore(exitOK, "--replace --at "+archiveTime(2500))
	require.Contains(t, got.out+got.err, "Two primaries were running")
}

// Both servers were lost before the idle one's next mark, so waiting does not show which had the right data.
func TestArchiveRestoreLongAfterTwoPrimariesWereLost(t *testing.T) {
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.Standalone, w.IdleInterval = true, 10_000
	w.base("a=1")
	w.segment("SET a first")
	w.failOver(time.Second)
	w.segment("SET a second")
	got := r.restore(exitOK, "")
	require.Contains(t, got.out+got.err, "does not show whether the previous primary")
}

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/testrun"
)

func TestDirectoriesOfArchivesAndBackups(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	parent := r.archive
	r.archive = filepath.Join(parent, "archive#1")
	w := newBranch(t, r.archive, "0-16383")
	w.base("a=1")
	w.segment("INCR a")
	restore := "restore --yes --replace " + r.Addr + " --from "

	r.expect(exitOK, restore+r.archive+" --at "+archiveTime(0))
	require.Equal(t, "1,,", r.abc())
	r.expect(exitOK, "archive list "+r.archive)
	lineage := filepath.Join(r.archive, strings.Repeat("a", format.IDLen))
	require.Contains(t, r.expect(exitProblems, restore+lineage).err, "Specify the whole archive with --from "+r.archive)
	require.Contains(t, r.expect(exitProblems, restore+parent).err, "has no data files of its own. Specify one of these")

	backup := filepath.Join(parent, "backup")
	r.expect(exitOK, "backup "+r.Addr+" --to "+backup)
	r.expect(exitOK, restore+filepath.Join(backup, "backup.json"))
	require.Contains(t, r.expect(exitUsage, "archive "+backup+" verify").err, "is a backup, not an archive")
}

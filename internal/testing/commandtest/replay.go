package commandtest

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/testrun"
)

// Families returns the commands of every Node. Main sets it, because the tests inside a family cannot import the
// list of all families, which imports them.
var Families func() [][]*core.Spec

// Main is the TestMain of a package whose tests use a Node. Pass it families.All.
func Main(m *testing.M, all func() [][]*core.Spec) {
	Families = all
	testrun.Main(m, 1)
}

// Replay runs the commands in the recordings of the package, and compares their replies (testdata/dialogues),
// keyspace events (testdata/events) and effects (testdata/effects) with those of real servers.
func Replay(t *testing.T) {
	found := 0
	for _, kind := range []struct {
		folder string
		replay func(t *testing.T, files []string)
	}{{"dialogues", replayDialogues}, {"events", replayEvents}, {"effects", replayEffects}} {
		files, err := filepath.Glob("testdata/" + kind.folder + "/*.txt")
		require.NoError(t, err)
		found += len(files)
		t.Run(kind.folder, func(t *testing.T) { kind.replay(t, files) })
	}
	require.Positive(t, found, "the package has no recordings")
}

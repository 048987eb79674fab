//go:build integration

package testserver

import (
	"debug/buildinfo"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

type testsFunc func() int

func (f testsFunc) Run() int { return f() }

func TestRaceDetectionBuildsServerWithRace(t *testing.T) {
	testrun.Tier3(t)
	t.Setenv("GORACE", "")
	t.Setenv("CLUSTERNODE_BIN", "")
	status := RaceDetection{Tests: testsFunc(func() int {
		bin, err := Ours()
		require.NoError(t, err)
		info, err := buildinfo.ReadFile(bin.Path)
		require.NoError(t, err)
		require.Equal(t, raceEnabled, slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}))
		return 3
	})}.Run()
	require.Equal(t, 3, status)
}

func TestRaceOfKilledServerFailsTheRun(t *testing.T) {
	testrun.Tier3(t)
	t.Setenv("GORACE", "")
	t.Setenv("CGO_ENABLED", "1")
	bin := Binary{Name: "racy", Path: filepath.Join(t.TempDir(), "racy")}
	output, err := exec.Command("go", "build", "-race", "-o", bin.Path, "./testdata/racy").CombinedOutput()
	require.NoError(t, err, "%s", output)

	run := func(args ...string) (status int, reports string) {
		var out strings.Builder
		status, err := failOnRaceReports(func() int {
			s, err := Launch(bin, Options{Args: args})
			require.NoError(t, err)
			s.Kill()
			require.NoDirExists(t, s.Dir)
			return 0
		}, &out)
		require.NoError(t, err)
		return status, out.String()
	}

	status, reports := run()
	require.Zero(t, status, reports)
	status, reports = run("--race")
	require.Equal(t, 1, status)
	require.Contains(t, reports, "WARNING: DATA RACE")
}

package main

import (
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A node takes files with a new change time for a copy, which does not prove that it has every acknowledged write.
func TestUnitChangesOnlyFilesOfOtherUsers(t *testing.T) {
	unit, err := os.ReadFile("../../packaging/clusternode@.service")
	require.NoError(t, err)
	me, err := user.Current()
	require.NoError(t, err)
	dir := t.TempDir()
	own, copied := filepath.Join(dir, "own"), filepath.Join(dir, "copied")
	stat := func(path string) (st syscall.Stat_t) {
		require.NoError(t, syscall.Lstat(path, &st))
		return st
	}
	require.NoError(t, os.WriteFile(own, nil, 0o600))
	require.NoError(t, os.Symlink(own, copied))
	if os.Geteuid() == 0 {
		require.NoError(t, os.Lchown(copied, 1, 1))
	}
	before := stat(own)

	lines := regexp.MustCompile(`(?m)^ExecStartPre=[-+]*(.*)`).FindAllStringSubmatch(string(unit), -1)
	require.NotEmpty(t, lines)
	expand := strings.NewReplacer("/var/lib/clusternode/%i", dir, "${USER}", me.Username)
	for _, line := range lines {
		words := strings.Fields(expand.Replace(line[1]))
		command := exec.Command(words[0], words[1:]...)
		command.Env = []string{"PATH=/usr/bin:/bin"}
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	require.Equal(t, before, stat(own))
	require.EqualValues(t, os.Geteuid(), stat(copied).Uid)
}

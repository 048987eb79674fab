//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// plain is the binary without root's right to open everything; for other users it is as it is.
func plain(t *testing.T, bin testserver.Binary) testserver.Binary {
	if os.Getuid() != 0 {
		return bin
	}
	return wrapped(t, bin, "exec setpriv --bounding-set=-dac_override,-dac_read_search --inh-caps=-dac_override,-dac_read_search")
}

// wrapped is the binary started by a shell, behind some words.
func wrapped(t *testing.T, bin testserver.Binary, words string) testserver.Binary {
	path := filepath.Join(t.TempDir(), filepath.Base(bin.Path))
	require.NoError(t, testserver.WriteScript(path, fmt.Sprintf("#!/bin/sh\n%s %s \"$@\"\n", words, bin.Path)))
	return testserver.Binary{Name: bin.Name, Path: path}
}

// TestAOFWithoutPermission: a file that may not be read or written stops the start, by name. Nobody is served from half of the
// data, or writes that go nowhere.
func TestAOFWithoutPermission(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		bin = plain(t, bin)
		dir, whole := twoParts(t, bin)
		all := parts(t, dir)
		for _, c := range []struct {
			name string
			mode os.FileMode
		}{{manifestName, 0}, {all[0].name, 0}, {all[1].name, 0}, {all[2].name, 0}, {all[2].name, 0o400}} {
			path := aofPath(dir, c.name)
			before := files(t, dir)
			require.NoError(t, os.Chmod(path, c.mode))
			log := refuses(t, bin, dir)
			require.Contains(t, log, c.name)
			require.Contains(t, log, "ermission denied")
			require.NoError(t, os.Chmod(path, 0o644))
			require.Empty(t, changed(before, files(t, dir)))
		}
		require.Equal(t, whole, startLogged(t, bin, dir).digest())
	})
}

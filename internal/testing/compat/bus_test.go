package compat

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// busPackages have golden files with the bytes of the cluster bus.
var busPackages = []string{"cluster", "gossip"}

// The golden tests of the bus packages compare the current code with their files. This test keeps the entries of a release in those files.
func TestReleasedBusBytesAreKept(t *testing.T) {
	for _, pkg := range busPackages {
		entries := strings.Split(readFile(t, filepath.Join("../../..", pkg, "testdata/cnbus1.hex")), "\n")
		recorded, err := filepath.Glob("../../../testdata/release/*/bus-" + pkg + ".hex")
		require.NoError(t, err)
		require.NotEmpty(t, recorded)
		for _, file := range recorded {
			_, released, _ := strings.Cut(readFile(t, file), "\n") // the first line is a comment
			require.Subset(t, entries, strings.Split(released, "\n"), file)
		}
	}
}

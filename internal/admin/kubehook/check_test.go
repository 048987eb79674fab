package kubehook

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck(t *testing.T) {
	const pinned = "cluster-databases 16\ncluster-pinned-from 1"
	for _, c := range []struct{ installed, next, refusal string }{
		{"", pinned, ""},
		{"", "tcp-backlgo 1", `"tcp-backlgo 1"`},
		{"", "tcp-backlog many", `"tcp-backlog many"`},
		{"", "cluster-pinned-from 1", "pins no database"},
		{"tcp-backlgo 1", pinned, ""},
		{pinned, pinned, ""},
		{pinned, pinned + "\ncluster-databases 32", ""},
		{pinned, "hz 10", "config.cluster-databases=16 and config.cluster-pinned-from=1"},
		{pinned, "cluster-databases 16", "existing databases"},
		{pinned, pinned + "\ncluster-pinned-from 2", "existing databases"},
		{"cluster-databases 4", "cluster-databases 2", "existing databases"},
		{"cluster-databases 4", pinned, "existing databases"},
		{"cluster-databases 4", pinned + "\ncluster-pinned-from 6", ""},
	} {
		file := filepath.Join(t.TempDir(), "installed")
		if c.installed != "" {
			require.NoError(t, os.WriteFile(file, []byte(c.installed), 0o600))
		}
		if err := Check(file, strings.Split(c.next, "\n")); c.refusal == "" {
			require.NoError(t, err, c)
		} else {
			require.ErrorContains(t, err, c.refusal, c)
		}
	}
}

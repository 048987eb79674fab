//go:build docker

package containers

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Loading a configuration creates its log file, which shows that the directory is writable.
func TestImageWithRandomUID(t *testing.T) {
	buildImage(t)
	for _, dir := range []string{"/data", "/tmp"} {
		require.NotContains(t, docker(t, "run", "--rm", "--no-healthcheck", "--network", "none", "--user", "1000680000:0",
			"clusternode", "kube-hook", "check", "/missing", "logfile "+dir+"/log"), "log file")
	}
}

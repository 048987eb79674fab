//go:build docker

package containers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/manual"
	"clusternode/internal/testing/poll"
)

// TestReadmeCompose runs the README's Compose commands, and then uses the cluster from the host.
func TestReadmeCompose(t *testing.T) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose(t, "logs", "--no-color", "--tail", "40"))
		}
		compose(t, "down", "--volumes", "--timeout", "0")
	})
	t.Setenv(passwordVariable, "")
	t.Setenv(secretVariable, "")
	buildImage(t)
	for line := range strings.Lines(manual.Block(t, "README.md#Docker Compose", 0)) {
		rest, found := strings.CutPrefix(line, "docker compose ")
		require.True(t, found, "this is not a Compose command: %s", line)
		args := strings.Fields(rest)
		if args[0] != "exec" {
			compose(t, args...)
			continue
		}
		args = slices.Insert(args, 1, "-T") // The test has no terminal.
		// The cluster forms after up has returned.
		poll.NoError(t, func() error {
			out, err := composeCommand(t, project, "docker-compose.yml", args...).CombinedOutput()
			if err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		}, "%s", line)
	}
	visit(t, outside, "readme", "127.0.0.1:70")
}

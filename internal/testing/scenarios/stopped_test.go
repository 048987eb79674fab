//go:build oracle

package scenarios

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/stretchr/testify/require"
)

// halt makes the process stand still, and waits until each of its threads does.
func (n *node) halt() {
	n.t.Helper()
	require.NoError(n.t, n.Signal(syscall.SIGSTOP))
	n.untilQuietly("stopped threads", func() bool {
		stats, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", n.PID()))
		if err != nil || len(stats) == 0 {
			return false
		}
		for _, name := range stats {
			text, err := os.ReadFile(name)
			// The state follows the name in parentheses.
			if at := bytes.LastIndexByte(text, ')'); err != nil || at < 0 || !bytes.HasPrefix(text[at:], []byte(") T")) {
				return false
			}
		}
		return true
	})
}

// resume lets it go on.
func (n *node) resume() {
	n.t.Helper()
	require.NoError(n.t, n.Signal(syscall.SIGCONT))
}

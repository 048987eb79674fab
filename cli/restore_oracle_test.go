//go:build oracle

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestRestoreOfForeignAOF(t *testing.T) {
	t.Parallel()
	const fieldTTL = "; HEXPIRE $h 9999 FIELDS 1 f"
	for name, more := range map[string]string{"redis72": "", "redis88": fieldTTL, "valkey91": fieldTTL} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			testRestoreOfAOF(t, bin, more)
		})
	}
}

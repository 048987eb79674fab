//go:build oracle

package keyspec

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestKeysOfReferenceServers(t *testing.T) {
	for _, name := range []string{"redis", "redis72", "redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			checkKeys(t, bin)
		})
	}
}

package retained

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/bitflip"
)

func TestFlippedBitsInDescription(t *testing.T) {
	want := &Set{Reason: "a test", Bytes: 100, Expires: time.Unix(2e9, 0).UTC(), Dir: t.TempDir()}
	require.NoError(t, want.describe(want.Dir))
	path := filepath.Join(want.Dir, descriptionName)
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, damaged := range bitflip.EveryByte(content) {
		require.NoError(t, os.WriteFile(path, damaged, 0o600))
		require.Equal(t, want, readSet(want.Dir))
	}
}

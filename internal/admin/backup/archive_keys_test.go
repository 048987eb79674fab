package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAKeyFileMayHaveExtraSpaces(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	_, err := GenerateKey(file)
	require.NoError(t, err)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, bytes.ReplaceAll(text, []byte("\n"), []byte(" \r\n \n\t")), 0o600))
	identities, err := ReadIdentities(file)
	require.NoError(t, err)
	require.Len(t, identities, 1)
}

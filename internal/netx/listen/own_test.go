package listen

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOwnAddress(t *testing.T) {
	for bind, want := range map[string]string{
		"* -::*": "127.0.0.1:7", "::*": "[::1]:7", "192.0.2.1 127.0.0.1": "127.0.0.1:7", "-::1 192.0.2.1": "192.0.2.1:7", "a.example localhost": "localhost:7",
	} {
		require.Equal(t, want, OwnAddress(strings.Fields(bind), 7), bind)
	}
}

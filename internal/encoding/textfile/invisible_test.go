package textfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInvisibleEdges(t *testing.T) {
	for secret, want := range map[string]string{
		"hunter ": "ends with a space (U+0020)", "\ufeffhunter": "starts with a byte order mark (U+FEFF)", "hunter\u3164": "ends with an invisible character (U+3164)",
		"\u00a0hunter\r": "starts with a no-break space (U+00A0) and ends with a carriage return (U+000D)",
	} {
		require.Contains(t, InvisibleEdges(secret), want)
		require.NotContains(t, InvisibleEdges(secret), "hunter")
	}
	for _, secret := range []string{"", "two words", "é🔑", "caf\xe9", "\xa0x"} {
		require.Empty(t, InvisibleEdges(secret), secret)
	}
}

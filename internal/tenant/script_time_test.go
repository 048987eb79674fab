package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWritingScriptTimeLimit(t *testing.T) {
	d := New("app", 1610612848)
	for _, tc := range []struct {
		value string
		want  int64
	}{{"5000", 5000}, {"default", 60000}, {"100", 100}, {"90000", 90000}, {"DEFAULT", 60000}} {
		require.NoError(t, d.Set("script-time-limit", tc.value))
		stored, err := Decode(d.Encode())
		require.NoError(t, err)
		require.Equal(t, d, stored)
		require.Equal(t, tc.want, stored.WritingScriptTimeLimit(), tc.value)
	}
	require.Equal(t, DefaultSettings(), d.Settings)
	require.NotContains(t, d.Encode(), "_set", "the default has the form that 0.5.0 stores")
}

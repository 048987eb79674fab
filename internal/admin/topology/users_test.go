package topology

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzParseUser checks that the canonical form is stable.
func FuzzParseUser(f *testing.F) {
	f.Add("user app on #aa ~b ~a &c -@all +set +get (~c) +get)")
	f.Fuzz(func(t *testing.T, line string) {
		_, user, _ := parseUser(line)
		delete(user, partSelectors)
		require.Equal(t, user.canonical(), parseRules(user.canonical()).canonical())
	})
}

package aclline

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzParseUser checks that the canonical form is stable.
func FuzzParseUser(f *testing.F) {
	f.Add("user app on #aa ~b ~a &c -@all +set +get (~c) +get)")
	f.Fuzz(func(t *testing.T, line string) {
		_, user, _ := Parse(line)
		delete(user, partSelectors)
		require.Equal(t, user.Canonical(), parseRules(user.Canonical()).Canonical())
	})
}

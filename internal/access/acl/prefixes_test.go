package acl

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPatternMustCoverEveryKeyOfPrefix(t *testing.T) {
	for _, c := range []struct {
		rule, prefix string
		want         bool
	}{
		{"~*", "", true}, {"%R~*", "", true}, {"~a*", "a:", true}, {"~[ab]?*", "a:", true}, {`~a\\*`, `a\`, true},
		{"%W~*", "a", false}, {"~a:*", "a", false}, {"~a*", "", false}, {"~a:", "a:", false}, {"~*:", "a:", false},
		{`~a\*`, "a*", false}, {"~[a*", "a", false}, {"~[A-]*", "B", false},
	} {
		require.Equal(t, c.want, userWith(t, c.rule).Selectors()[0].allowsPrefix(c.prefix, read), c)
	}
}

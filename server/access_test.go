package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
)

func TestAccessControlDoesNotDependOnTheTypeOfNode(t *testing.T) {
	t.Parallel()
	n := startNode(t, false)
	n.s.ks.Gate(func() { n.s.env.Node = struct{ core.Node }{n.s} }) // hides the ACL methods
	c := n.dial()
	require.Equal(t, "+OK", c.do("ACL", "SETUSER", "app", "on", ">secret", "~list", "+@all"))
	require.Equal(t, "+OK", c.do("AUTH", "app", "secret"))
	require.Contains(t, c.do("GET", "other"), "NOPERM")
	require.Contains(t, c.do("SORT", "list", "GET", "other*"), "insufficient ACL permissions")
}

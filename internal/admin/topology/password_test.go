package topology

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestNodeWithAnOutdatedPassword(t *testing.T) {
	primary, replica := member(t, "a", "0-16383"), member(t, "b", "")
	replica.Flags, replica.Primary, replica.Linked = []string{"slave"}, "a", true
	v := agree(primary, replica)
	require.Contains(t, v.DescribeRisks(nil), "The cluster would survive the loss of any single node.")

	replica.Conn, replica.Err = nil, &client.ReplyError{Addr: "b:1", Text: "WRONGPASS invalid username-password pair; check the profile"}
	problems := v.Problems()
	require.Len(t, problems, 1)
	require.Contains(t, problems[0].Text, "b:1 refuses the login that a:1 accepts")
	require.NotContains(t, problems[0].Text, "profile")
	require.False(t, replica.promotable())
	require.Empty(t, v.DescribeRisks(nil))
}

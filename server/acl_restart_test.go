package server

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
)

func TestACLRewriteOverridesIncludedUsers(t *testing.T) {
	include := "include " + config.Quote(writeTemp(t, "users.conf",
		"user default on nopass ~* &* +@all\nuser changed on nopass +@all\nuser deleted on nopass +@all\n")) + "\n"
	const own = "user a on\nuser b on\nuser c on\nuser d on\n"
	for _, text := range []string{include, include + own, own + include} {
		conf := writeTemp(t, "redis.conf", text)
		n, err := startFromFile(t, conf)
		require.NoError(t, err)
		c := n.dial()
		c.setUser("changed", "off")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "requirepass", "secret"))
		for range 2 {
			require.Equal(t, ":1", c.do("ACL", "DELUSER", "deleted"))
			require.Equal(t, "+OK", c.do("CONFIG", "REWRITE"))
			n, err = startFromFile(t, conf)
			require.NoError(t, err)
			c = n.dial()
			require.Contains(t, c.do("PING"), "-NOAUTH")
			require.Contains(t, c.do("AUTH", "changed", "any"), "-WRONGPASS")
			require.Contains(t, c.do("AUTH", "deleted", "any"), "-WRONGPASS")
			require.Equal(t, "+OK", c.do("AUTH", "secret"))
			require.Equal(t, strings.Contains(text, own), strings.Contains(c.do("ACL", "USERS"), `$"a" $"b" $"c"`))
		}
		warnings, err := config.New().Load([]string{conf}, nil)
		require.NoError(t, err)
		require.Contains(t, strings.Join(warnings, "\n"), `The rules of user "changed" in`)
	}
}

// TestACLRewriteDuringRequirepassChange: the default user's old password must not be saved with
// the new requirepass.
func TestACLRewriteDuringRequirepassChange(t *testing.T) {
	conf := writeTemp(t, "redis.conf", "")
	n, err := startFromFile(t, conf)
	require.NoError(t, err)
	pairs := []config.Pair{{Name: "requirepass", Value: "secret"}}
	done := n.s.access.DeferRequirepass(pairs)
	require.NoError(t, n.s.cfg.Set(pairs, true))
	var rewrite sync.WaitGroup
	rewrite.Go(func() { err = n.s.env.Config.Rewrite() })
	n.dial().do("PING") // lets the rewrite start
	done()
	rewrite.Wait()
	require.NoError(t, err)
	require.NotContains(t, contentOf(t, conf), "nopass")
}

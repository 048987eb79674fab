package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACLDatabases(t *testing.T) {
	const denied = "NOPERM No permissions to access database"
	file := writeTemp(t, "users.acl", "user u on nopass ~* db=2,1 +@all (resetdbs +ping)\n")
	n := startNode(t, false, "--aclfile", file)
	admin, u := n.dial(), n.dial()
	require.Contains(t, admin.do("ACL", "SAVE"), "OK")
	require.Contains(t, contentOf(t, file), "~* resetchannels db=1,2 +@all (resetchannels resetdbs -@all +ping)")
	require.NotContains(t, contentOf(t, file), "alldbs", "Redis could not read it")
	admin.do("SET", "secret", "v")
	u.do("AUTH", "u", "x")
	refuses := func(lines ...string) {
		for _, line := range lines {
			require.Contains(t, u.do(strings.Fields(line)...), denied, line)
		}
	}
	refuses("MOVE secret 1", "COPY secret b DB 1", "COPY secret b", "JSON.GET secret", "SORT secret") // Valkey 9.1 allows the first three
	require.Contains(t, u.do("SELECT", "1"), "OK")
	refuses("COPY a b DB 0", "COPY a b DB 2 REPLACE DB 0", "SWAPDB 1 0", "FLUSHALL")
	require.Contains(t, u.do("COPY", "db", "0", "DB", "2"), ":0")

	n.blocks(u, "BLPOP", "list", "0")
	admin.do("ACL", "SETUSER", "u", "db=2")
	admin.do("SELECT", "1")
	admin.do("RPUSH", "list", "job")
	require.Contains(t, u.read(), denied)
	require.Contains(t, admin.do("LLEN", "list"), ":1")
	require.Contains(t, admin.do("INFO", "stats"), "acl_access_denied_db:10")
}

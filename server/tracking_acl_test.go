package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTrackingHidesUnreadableKeys(t *testing.T) {
	t.Parallel()
	const flush = `>[$"invalidate" (null _)]`
	names := func(key string) string { return `>[$"invalidate" *[$"` + key + `"]]` }
	n := startNode(t, false)
	admin := n.dial()
	admin.talk("ACL SETUSER app on nopass +@all ~app:* %W~drop:* db=0", "OK")
	login := func() *testClient {
		c := n.dial()
		c.do("HELLO", "3", "AUTH", "app", "any")
		return c
	}

	broadcast := login()
	broadcast.talk("CLIENT TRACKING ON BCAST", "OK")
	admin.talk("SET secret 1;SET drop:1 1;SELECT 1;SET app:elsewhere 1;SET app:1 1;SELECT 0;SET app:1 1",
		"OK", "OK", "OK", "OK", "OK", "OK", "OK")
	require.Equal(t, names("app:1"), broadcast.read())

	target, source := login(), n.dial()
	source.talk("CLIENT TRACKING ON REDIRECT "+target.do("CLIENT", "ID")[1:]+";GET secret;GET app:1", "OK", "1", "1")
	admin.talk("SET secret 2", "OK")
	require.Equal(t, flush, target.read())
	admin.talk("SET app:1 2", "OK")
	require.Equal(t, names("app:1"), target.read())

	revoked := login()
	revoked.talk("CLIENT TRACKING ON;GET app:1", "OK", "2")
	admin.talk("ACL SETUSER app resetkeys;SET app:1 3", "OK", "OK")
	require.Equal(t, flush, revoked.read())
}

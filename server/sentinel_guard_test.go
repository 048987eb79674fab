package server

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSentinelGuardsAdministration(t *testing.T) {
	onSentinel(t, func(t *testing.T, n *testNode, _ string) {
		local := n.dial()
		remote := &conn{s: n.s, addr: "192.0.2.2:1234", laddr: "192.0.2.1:26379"} // never dialed
		n.s.logOut(remote)
		allows := func(line string) bool {
			args := bytes.Fields([]byte(line))
			spec := n.s.env.Table.Lookup(args[0])
			if len(args) > 1 && len(spec.Subs) > 0 {
				spec = spec.Sub(args[1])
			}
			return remote.scope.refusal(remote, spec, args) == ""
		}
		ofPrimary := []string{"sentinel failover m", "sentinel remove m", "sentinel reset m", "sentinel set m quorum 2"}
		ofAll := []string{
			"sentinel monitor x 127.0.0.1 1 1", "sentinel reset *", "sentinel config get *", "sentinel info-cache m",
			"sentinel simulate-failure help", "shutdown", "acl setuser x on", "client kill id 1", "client pause 1",
		}
		expect := func(want bool, lines ...string) {
			t.Helper()
			for _, line := range lines {
				require.Equal(t, want, allows(line), line)
			}
		}
		expect(true, append(ofPrimary, ofAll...)...)

		require.Equal(t, "+OK", local.do("SENTINEL", "SET", "m", "auth-user", "watcher", "auth-pass", "secret"))
		require.Equal(t, "+OK", local.do("SENTINEL", "MONITOR", "other", "127.0.0.1", freePort(t), "1"))
		require.Equal(t, "+OK", local.do("SENTINEL", "SET", "other", "auth-pass", "second"))
		expect(false, append(ofPrimary, ofAll...)...)
		expect(true, "sentinel get-primary-addr-by-name m", "sentinel replicas m", "sentinel sentinels m", "info",
			"subscribe +switch-master", "client setname x", "command docs", "sentinel is-master-down-by-addr a 1 1 *")

		require.False(t, remote.noteNodePassword([]byte("default"), []byte("wrong")))
		require.True(t, remote.noteNodePassword([]byte("watcher"), []byte("secret")))
		expect(true, ofPrimary...)
		expect(false, append(ofAll, "sentinel failover other")...)
		require.True(t, remote.noteNodePassword([]byte("default"), []byte("second")))
		expect(true, ofAll...)

		require.Equal(t, "+OK", local.do("AUTH", "secret"))
		require.Equal(t, "+OK", local.do("AUTH", "watcher", "secret"))
		require.Contains(t, local.do("AUTH", "wrong"), "without any password configured")
		require.Contains(t, local.do("AUTH", "watcher", "wrong"), "WRONGPASS")
	})
}

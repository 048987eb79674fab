package cli

import (
	"fmt"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/profile"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestProfilePasswordStaysInItsCluster(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := testserver.StartNodes(t, ourBinary(t), 4, "--requirepass", oldValue, "--masterauth", oldValue)
	listed, member, fresh := nodes[0].Addr, nodes[1].Addr, nodes[3].Addr
	succeed(t, "create", "--yes", "-a", oldValue, listed, member, nodes[2].Addr)
	text := "nodes " + listed + "\npassword " + oldValue + "\n"
	path := writeProfile(t, text)
	var requests atomic.Int64
	mistyped := forwardPort(t, startWithDebug(t, ourBinary(t), "").Addr, func(string) { requests.Add(1) })

	for _, line := range []string{
		"check @", "check redis://@", "call @ PING", "watch @", "report @", "failover @", "tenant list @",
		"add-node @", "add-node " + fresh + " @", "create @ " + listed + " " + member, "del-node @",
		"reshard --yes --slots 1 --from all --to @", "rebalance --weight @=2", "sync @ --from " + fresh,
	} {
		got := run(t, append([]string{"--profile", path}, strings.Fields(strings.Replace(line, "@", mistyped, 1))...)...)
		require.Equal(t, exitUsage, got.status, "%s: %v", line, got)
		require.Contains(t, got.err, "is not sent to", line)
	}
	got := run(t, "check", mistyped, "--profile", writeProfile(t, "password "+oldValue))
	require.Contains(t, got.err, "is not sent to")
	require.Zero(t, requests.Load())

	_, port, _ := net.SplitHostPort(member)
	for _, addr := range []string{listed, member, port, "localhost:" + port} {
		withProfile(t, path, "call --one-node "+addr+" PING")
	}

	// Both remedies work.
	advice := fmt.Sprintf("nodes %s", fresh)
	require.Contains(t, run(t, "add-node", fresh, "--profile", path).err, advice)
	got = runWith(t, oldValue+"\n", nil, "call", "--askpass", "--profile", path, fresh, "PING")
	require.Zero(t, got.status, got)
	require.NoError(t, os.WriteFile(path, []byte(text+advice), 0o600))
	withProfile(t, path, "add-node "+fresh)
}

func TestProfileVouchesOnlyWithItsOwnAuthority(t *testing.T) {
	for _, tc := range []struct {
		cacert, sni string
		used        tlsOptions
		want        bool
	}{
		{"ca", "", tlsOptions{on: true, cacert: "ca"}, true},
		{"ca", "", tlsOptions{on: true, cacert: "ca", insecure: true}, false},
		{"ca", "", tlsOptions{on: true, cacert: "other"}, false},
		{"ca", "", tlsOptions{}, false},
		{"", "", tlsOptions{on: true}, false},
		{"", "name", tlsOptions{on: true, sni: "name"}, true},
		{"", "name", tlsOptions{on: true, sni: "other"}, false},
	} {
		p := loadedProfile{Profile: profile.Profile{TLS: true, CACert: tc.cacert, SNI: tc.sni}}
		require.Equal(t, tc.want, p.vouchesFor(tc.used), tc)
	}
}

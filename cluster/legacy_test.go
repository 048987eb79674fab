package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLegacyInFiles(t *testing.T) {
	const vars = "\nvars currentEpoch 1 lastVoteEpoch 0"
	self := goldenA + " 192.0.2.1:7000@17000, myself,master - 0 0 1 connected"
	peer := "\n" + goldenB + " 192.0.2.2:7000@17000, master - 0 0 0 connected"
	for text, want := range map[string]bool{
		self + " 0-16383" + vars + " node-boot 3":      true,
		self + peer + vars + " node-boot 3":            true,
		self + peer + vars + " node-boot 3 node-new 1": false,
		self + vars + " node-boot 3":                   false, // it has never been in a cluster
		self + peer + vars:                             false, // Redis wrote it
	} {
		conf := []byte(text + "\n")
		for start := range 2 {
			saved, err := ParseConf(conf)
			require.NoError(t, err)
			m := New(lone(nil).cfg, saved, 0, 1)
			require.Equal(t, want, m.Ready().View.Legacy(), "start %d from %s", start, text)
			require.Equal(t, !want, m.self.rec.Capabilities.Has(capNewCluster))
			conf = m.conf()
		}
	}
}

func TestLegacyIsInherited(t *testing.T) {
	m := lone(nil)
	id := strings.Repeat("a", IDLen)
	require.NoError(t, m.Merge(time.Second, appendMember([]byte{deltaFormat}, id, Membership{Version: 1})))
	receive := func(seq uint64, capabilities Capabilities) {
		r := Record{ID: id, Version: Version{Boot{Counter: 1}, seq}, Capabilities: capabilities}
		r.Recalled = capabilities == 0
		require.NoError(t, m.Merge(time.Second, appendRecord([]byte{deltaFormat}, r.Append(nil))))
	}
	receive(1, 0)
	receive(2, ownCapabilities)
	require.False(t, m.legacy)
	receive(3, ownCapabilities&^capNewCluster)
	receive(4, ownCapabilities)
	require.True(t, m.Ready().View.Legacy())
	require.False(t, m.self.rec.Capabilities.Has(capNewCluster), "the node passes the mark on")
	require.NotContains(t, string(m.conf()), varNewCluster)

	require.NoError(t, m.Reset(time.Second, ResetRequest{Empty: true}))
	require.False(t, m.Ready().View.Legacy())
}
